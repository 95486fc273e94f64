/* The code that a node does not lock in memory (src/platform/memory.rs). It is found by the names in
   Rust's v0 symbols, each of which has its length in front.

   What is missing here costs memory, nothing else. What stands here wrongly makes a takeover read
   the disk: tests/system/shipped.rs looks for that. */
SECTIONS {
  latido_unlocked : ALIGN(4096) {
    *(latido_unlocked)
    *(.text.*_6latido3cli* .text.*_6latido5setup* .text.*_6latido8linktest*)

    /* Whole crates. latido-engine must not depend on them (tests/tidy checks that), and none of its
       modules or functions may have such a name. */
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
    *(.text.*_5hyper* .rodata.*_5hyper*)
    *(.text.*_10hyper_util* .rodata.*_10hyper_util*)
    *(.text.*_14http_body_util* .rodata.*_14http_body_util*)
    *(.text.*_8httparse* .rodata.*_8httparse*)
    *(.text.*_6lettre* .rodata.*_6lettre*)
    *(.text.*_14email_encoding* .rodata.*_14email_encoding*)
    *(.text.*_13email_address* .rodata.*_13email_address*)
    *(.text.*_4idna* .rodata.*_4idna*)
    *(.text.*_14icu_normalizer* .rodata.*_14icu_normalizer*)
    *(.text.*_19icu_normalizer_data* .rodata.*_19icu_normalizer_data*)
    *(.text.*_14icu_properties* .rodata.*_14icu_properties*)
    *(.text.*_19icu_properties_data* .rodata.*_19icu_properties_data*)
    *(.text.*_5rcgen* .rodata.*_5rcgen*)
    *(.text.*_5yasna* .rodata.*_5yasna*)
    *(.text.*_7rumqttc* .rodata.*_7rumqttc*)
    *(.text.*_5flume* .rodata.*_5flume*)
    *(.text.*_6rustls* .rodata.*_6rustls*)
    *(.text.*_19rustls_native_certs* .rodata.*_19rustls_native_certs*)
    *(.text.*_16rustls_pki_types* .rodata.*_16rustls_pki_types*)
    *(.text.*_6webpki* .rodata.*_6webpki*)
    *(.text.*_5tokio* .rodata.*_5tokio*)
    *(.text.*_12tokio_rustls* .rodata.*_12tokio_rustls*)
    *(.text.*_10tokio_util* .rodata.*_10tokio_util*)
    *(.text.*_10regex_lite* .rodata.*_10regex_lite*)
    *(.text.*_4maud* .rodata.*_4maud*)
    *libring-*:*(.text .text.* .rodata .rodata.*)

    /* Crates whose names are common words, by their modules. */
    *(.text.*_4ring4aead*)
    *(.text.*_4ring10arithmetic*)
    *(.text.*_4ring2ec*)
    *(.text.*_4ring3rsa*)
    *(.text.*_4http6header*)
    *(.text.*_4http3uri*)

    /* Parts of the engine's own crates: the readers of configuration files, which only a start and a
       reload need, and the watching of files for the sync companion. */
    *(.text.*_13latido_config6latido*)
    *(.text.*_13latido_config9heartbeat*)
    *(.text.*_13latido_config7copiers*)
    *(.text.*_13latido_config3raw*)
    *(.text.*_13latido_config9load_with*)
    *(.text.*_13latido_config7monitor6mon_cf*)
    *(.text.*_13latido_config7monitor7auth_cf*)
    *(.text.*_15latido_platform7changes7inotify*)
    *(.text.*_15latido_platform7changes8fanotify*)

    /* The libraries of those readers, and of backtraces. A symbol that only ends with such a name is
       generic code, which the engine may share. */
    *(.text.*_4toml[0-9]*)
    *(.text.*_11toml_parser[0-9]*)
    *(.text.*_13toml_datetime[0-9]*)
    *(.text.*_13serde_spanned[0-9]*)
    *(.text.*_17annotate_snippets[0-9]*)
    *(.text.*_9addr2line[0-9]*)
    *(.text.*_5gimli[0-9]*)
    *(.text.*_11miniz_oxide[0-9]*)
    *(.text.*_14rustc_demangle[0-9]*)
    . = ALIGN(4096);
  }
} INSERT AFTER .text;
