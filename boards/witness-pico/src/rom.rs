//! The flash programming functions in the chip's ROM.
use core::mem::transmute;

/// The ROM's pointers to its function table and its lookup function.
const TABLE: *const u16 = 0x14 as *const u16;
const LOOK_UP: *const u16 = 0x18 as *const u16;

type Address = *const ();
type LookUp = unsafe extern "C" fn(*const u16, u32) -> Address;
pub(crate) type Plain = unsafe extern "C" fn();
pub(crate) type Erase = unsafe extern "C" fn(u32, usize, u32, u8);
pub(crate) type Program = unsafe extern "C" fn(u32, *const u8, usize);

/// Pointers to the ROM functions, which must be looked up while the flash is still readable.
pub(crate) struct Rom {
    pub(crate) connect: Plain,
    pub(crate) leave: Plain,
    pub(crate) erase: Erase,
    pub(crate) program: Program,
    pub(crate) flush: Plain,
    pub(crate) enter: Plain,
}

fn find(code: [u8; 2]) -> Address {
    // SAFETY: every ROM version has these two pointers (data sheet, 2.8.3).
    unsafe {
        let (table, look_up) = (TABLE.read_volatile(), LOOK_UP.read_volatile());
        let look_up: LookUp = transmute(look_up as usize as Address);
        look_up(table as usize as *const u16, u32::from(u16::from_le_bytes(code)))
    }
}

impl Rom {
    pub(crate) fn look_up() -> Rom {
        // SAFETY: the ROM functions with these codes have these signatures (data sheet, 2.8.3.1.3).
        unsafe {
            Rom {
                connect: transmute::<Address, Plain>(find(*b"IF")),
                leave: transmute::<Address, Plain>(find(*b"EX")),
                erase: transmute::<Address, Erase>(find(*b"RE")),
                program: transmute::<Address, Program>(find(*b"RP")),
                flush: transmute::<Address, Plain>(find(*b"FC")),
                enter: transmute::<Address, Plain>(find(*b"CX")),
            }
        }
    }
}
