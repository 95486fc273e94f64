//! The public names of the released library, each with its path, its type and its shape. The last
//! release that is pinned is 0.2.0, commit `60bd062d`.
//!
//! Nothing here runs: the test is that it compiles.
//!
//! # If your change broke it
//!
//! It breaks programs written for the release, too. Leave the pin as it is, whatever the compiler
//! suggests, and change the library:
//!
//! * **A name is gone, or has another type.** Bring it back. A moved or renamed item keeps an alias
//!   in `src/released`. A function that needs another argument gets a sibling with a new name.
//! * **A type has grown**: "pattern requires `..`", "pattern does not mention field" or
//!   "non-exhaustive patterns". A private field and `#[non_exhaustive]` count, too. Take it out,
//!   and put the new thing into a new method or a new `#[non_exhaustive]` type.
//! * **The program's own type must grow.** Only then, copy its released shape into `src/released`,
//!   export the copy under all its released names, and convert wherever a released item takes or
//!   returns it. `src/released/config` does so for `FileSync` and the types that contain it. Pin
//!   the traits of a copy in `copies.rs`.
//! * **A trait has a new required item.** Give it a default.
//!
//! # Reading and adding pins
//!
//! A new release adds its names to the file of their top module. `unnamed.rs` has the types without
//! a path in `latido`.
//!
//! `use path as _` asks for a module, a trait or an alias. `impl Trait for Own` has exactly the
//! required items. `_` stands for a type that this test cannot name. What is generic is checked
//! with one choice of types. `'a` and `'b` are any lifetimes, and `'a` is the longer.
#![allow(dead_code, deprecated, unused_imports)]
#![allow(clippy::extra_unused_lifetimes, clippy::type_complexity)]

// Types are compared behind `*mut`, where the compiler turns none into another.

/// A struct has exactly these fields: a program can build it, and destructure it without `..`.
macro_rules! fields {
    ($struct:path { $($field:tt: $type:ty),* $(,)? }) => {
        const _: () = {
            fn check<'a>(value: &mut $struct) {
                let $struct { $($field: _),* } = value;
            }
        };
        open_fields!($struct { $($field: $type),* });
    };
}

/// A struct has these fields, and perhaps more. Only for one that no program could ever build: it
/// was released with a private field, as `#[non_exhaustive]`, or without a path.
macro_rules! open_fields {
    ($struct:path { $($field:tt: $type:ty),* $(,)? }) => {
        const _: () = {
            fn check<'a>(value: &mut $struct) {
                let $struct { .. } = value;
                $(
                    let $struct { $field: field, .. } = value;
                    let _: *mut $type = field;
                )*
            }
        };
    };
}

/// An enum has exactly these variants, each with exactly these fields; they can be imported.
macro_rules! variants {
    (@payloads $enum:path {
        $($variant:ident $(($($item:ty),*))? $({ $($field:tt)* })?),* $(,)?
    }) => {
        const _: () = {
            type Enum<'a> = $enum;
            fn check<'a>(value: &Enum<'a>) {
                match *value {
                    $(Enum::$variant { .. } => {})*
                }
                $(variants!(@one 'a $variant $(($($item),*))? $({ $($field)* })?);)*
            }
        };
    };
    ($($name:ident)::+ $(<$($lifetime:lifetime)? $($part:ident)::*>)? {
        $($variant:ident $(($($item:ty),*))? $({ $($field:tt)* })?),* $(,)?
    }) => {
        const _: () = {
            use $($name)::+ as Imported;
            $(use Imported::$variant as _;)*
        };
        variants!(@payloads $($name)::+ $(<$($lifetime)? $($part)::*>)? {
            $($variant $(($($item),*))? $({ $($field)* })?),*
        });
    };
    (@one $a:lifetime $variant:ident) => {
        let _: Enum<$a> = Enum::$variant;
    };
    (@one $a:lifetime $variant:ident ($($item:ty),*)) => {
        let _: fn($($item),*) -> Enum<$a> = Enum::$variant;
    };
    (@one $a:lifetime $variant:ident { $($field:ident: $type:ty),* $(,)? }) => {
        if let Some(Enum::$variant { $($field),* }) = crate::any::<&mut Option<Enum<$a>>>() {
            $(let _: *mut $type = $field;)*
        }
    };
}

/// A function, or the constructor of a tuple struct, takes and returns these types.
macro_rules! signature {
    ($function:path: fn($($argument:ty),* $(,)?) -> impl $($bound:tt)+) => {
        const _: () = {
            fn check<'a>() -> impl $($bound)+ {
                let function: fn($($argument),*) -> _ = $function;
                function($(crate::any::<$argument>()),*)
            }
        };
    };
    ($function:path: $type:ty) => {
        const _: () = {
            fn check<'a: 'b, 'b>() {
                let _: $type = $function;
            }
        };
    };
}

/// A constant is of this type; its value may change.
macro_rules! constant {
    ($constant:path: $type:ty) => {
        const _: () = {
            fn check() {
                let mut value = const { $constant };
                let _: *mut $type = &mut value;
            }
        };
    };
}

/// Two paths name the same type.
macro_rules! alias {
    ($alias:ty = $type:ty) => {
        const _: () = {
            fn check<'a>(value: &mut $alias) {
                let _: *mut $type = value;
            }
        };
    };
}

/// A type implements `Default`.
macro_rules! default {
    ($type:ty) => {
        signature!(Default::default: fn() -> $type);
    };
}

/// A field is a `heapless::Vec`, which this test cannot name, with elements of this type.
macro_rules! elements {
    ($struct:path { $field:ident: $type:ty }) => {
        const _: () = {
            fn check<'a>(value: &mut $struct) {
                let _: *mut [$type] = value.$field.as_mut_view().as_mut_slice();
            }
        };
    };
}

mod board;
mod cli;
mod config;
mod control;
mod copies;
mod core;
mod desk;
mod engine;
mod fence;
mod flight;
mod history;
mod lab;
mod link;
mod linktest;
mod monitor;
mod platform;
mod probe;
mod quality;
mod reference;
mod resource;
mod runtime;
mod supervisor;
mod sync;
mod tell;
mod unnamed;
mod uplink;
mod watch;
mod witness;

/// A value of any type, for checks that are compiled and never called.
fn any<T>() -> T {
    unreachable!("no check is called")
}
