/* The code that a node does not lock in memory (src/platform/memory.rs): that of the commands, the
   companions and their libraries. It is found by the names of its crates, each with its length in
   front, as in Rust's v0 symbols.

   A crate may stand here only if latido-engine does not depend on it; tests/tidy checks that. One
   that is missing here costs memory, nothing else. */
SECTIONS {
  latido_unlocked : ALIGN(4096) {
    *(latido_unlocked)
    *(.text.*_6latido3cli* .text.*_6latido5setup* .text.*_6latido8linktest*)
    *(.text.*_13latido_checks* .rodata.*_13latido_checks*)
    *(.text.*_10latido_lab* .rodata.*_10latido_lab*)
    *(.text.*_10latido_mon* .rodata.*_10latido_mon*)
    *(.text.*_11latido_sync* .rodata.*_11latido_sync*)
    *(.text.*_13latido_uplink* .rodata.*_13latido_uplink*)
    *(.text.*_10latido_web* .rodata.*_10latido_web*)
    *(.text.*_12clap_builder* .rodata.*_12clap_builder*)
    *(.text.*_8clap_lex* .rodata.*_8clap_lex*)
    *(.text.*_6argon2* .rodata.*_6argon2*)
    *(.text.*_6blake2* .rodata.*_6blake2*)
    *(.text.*_6domain* .rodata.*_6domain*)
    *(.text.*_5hyper* .rodata.*_5hyper*)
    *(.text.*_10hyper_util* .rodata.*_10hyper_util*)
    *(.text.*_4http* .rodata.*_4http*)
    *(.text.*_14http_body_util* .rodata.*_14http_body_util*)
    *(.text.*_8httparse* .rodata.*_8httparse*)
    *(.text.*_6lettre* .rodata.*_6lettre*)
    *(.text.*_14email_encoding* .rodata.*_14email_encoding*)
    *(.text.*_13email_address* .rodata.*_13email_address*)
    *(.text.*_4idna* .rodata.*_4idna*)
    *(.text.*_14icu_normalizer* .rodata.*_14icu_normalizer*)
    *(.text.*_14icu_properties* .rodata.*_14icu_properties*)
    *(.text.*_3url* .rodata.*_3url*)
    *(.text.*_5rcgen* .rodata.*_5rcgen*)
    *(.text.*_5yasna* .rodata.*_5yasna*)
    *(.text.*_4time* .rodata.*_4time*)
    *(.text.*_4ring* .rodata.*_4ring*)
    *(.text.*_7rumqttc* .rodata.*_7rumqttc*)
    *(.text.*_5flume* .rodata.*_5flume*)
    *(.text.*_6rustls* .rodata.*_6rustls*)
    *(.text.*_19rustls_native_certs* .rodata.*_19rustls_native_certs*)
    *(.text.*_16rustls_pki_types* .rodata.*_16rustls_pki_types*)
    *(.text.*_6webpki* .rodata.*_6webpki*)
    *(.text.*_5tokio* .rodata.*_5tokio*)
    *(.text.*_12tokio_rustls* .rodata.*_12tokio_rustls*)
    *(.text.*_10tokio_util* .rodata.*_10tokio_util*)
    *(.text.*_3mio* .rodata.*_3mio*)
    *(.text.*_5bytes* .rodata.*_5bytes*)
    *(.text.*_3nom* .rodata.*_3nom*)
    *(.text.*_10regex_lite* .rodata.*_10regex_lite*)
    *(.text.*_4maud* .rodata.*_4maud*)
    *libring-*:*(.text .text.* .rodata .rodata.*)
    . = ALIGN(4096);
  }
} INSERT AFTER .text;
