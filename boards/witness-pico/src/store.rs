//! Storage in the last two flash sectors. Flash cannot be read while it is being written, so the
//! writing code runs from RAM with interrupts disabled.
use crate::rom::Rom;
use witness::SECTOR_LEN;

/// The address at which flash is mapped.
const FLASH: usize = 0x1000_0000;
const FLASH_LEN: usize = 2 * 1024 * 1024;
/// The offset of the store's first sector from the start of the flash.
const STORE: usize = FLASH_LEN - witness::SECTORS * SECTOR_LEN;
/// The size of a flash page, the unit of programming. Erasing is by sector, with `ERASE_SECTOR`.
const PAGE_LEN: usize = 256;
const ERASE_SECTOR: u8 = 0x20;

/// Programs `page` at offset `at`, or erases the sector there if `page` is `None`.
///
/// # Safety
/// Interrupts are off, the other core sleeps, and `at` is in the store.
#[inline(never)]
#[unsafe(link_section = ".data.write_flash")]
unsafe fn write_flash(rom: &Rom, at: u32, page: Option<&[u8; PAGE_LEN]>) {
    // SAFETY: the calls follow the data sheet (2.8.3.1.3), and the page is in RAM. The last call
    // restores the read mode that the boot loader had set.
    unsafe {
        (rom.connect)();
        (rom.leave)();
        match page {
            Some(page) => (rom.program)(at, page.as_ptr(), PAGE_LEN),
            None => (rom.erase)(at, SECTOR_LEN, SECTOR_LEN as u32, ERASE_SECTOR),
        }
        (rom.flush)();
        (rom.enter)();
    }
}

pub(crate) fn read(sector: usize, offset: usize, bytes: &mut [u8]) {
    let start = FLASH + STORE + sector * SECTOR_LEN + offset;
    for (at, byte) in (start..FLASH + FLASH_LEN).zip(bytes) {
        // SAFETY: the address is within the mapped flash.
        *byte = unsafe { (at as *const u8).read_volatile() };
    }
}

/// Writes whole pages, padded with 0xFF, which leaves the surrounding bytes unchanged.
#[inline(never)]
pub(crate) fn program(sector: usize, offset: usize, bytes: &[u8]) {
    let rom = Rom::look_up();
    let mut offset = offset;
    let mut rest = bytes;
    while !rest.is_empty() && sector < witness::SECTORS && offset < SECTOR_LEN {
        let within = offset % PAGE_LEN;
        let mut page = [0xFF; PAGE_LEN];
        let len = rest.len().min(PAGE_LEN - within);
        let Some((part, behind)) = rest.split_at_checked(len) else { return };
        page.iter_mut().skip(within).zip(part).for_each(|(place, byte)| *place = *byte);
        let at = STORE + sector * SECTOR_LEN + offset - within;
        // SAFETY: `main` has disabled interrupts, nothing starts the other core, and the loop
        // condition keeps `at` within the store.
        unsafe { write_flash(&rom, at as u32, Some(&page)) }
        rest = behind;
        offset += len;
    }
}

pub(crate) fn erase(sector: usize) {
    if sector < witness::SECTORS {
        let at = STORE + sector * SECTOR_LEN;
        // SAFETY: as above.
        unsafe { write_flash(&Rom::look_up(), at as u32, None) }
    }
}
