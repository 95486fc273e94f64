#![no_main]
libfuzzer_sys::fuzz_target!(|data: &[u8]| latido_mon::fuzz::peer_update(data));
