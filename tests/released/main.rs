//! The public names of the released library, each with its path, its type and its shape. The last
//! release that is pinned is 0.2.0, commit `60bd062d`.
//!
//! This code is never run: the test passes if it compiles.
//!
//! # If your change broke it
//!
//! The change also breaks programs written for the release. Leave the pin as it is, whatever the
//! compiler suggests, and change the library:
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
//! `use path as _` asserts that a module, a trait or an alias exists. `impl Trait for Own` has
//! exactly the required items. `_` stands for a type that this test cannot name. Generic items are
//! checked with one set of type arguments. `'a` and `'b` are arbitrary lifetimes, and `'a` outlives
//! `'b`.
#![allow(dead_code, deprecated, unused_imports)]
#![allow(clippy::extra_unused_lifetimes, clippy::type_complexity)]

// Types are compared behind `*mut`, which prevents implicit conversions.

/// Asserts that a struct has exactly these fields, so that a program can construct it and
/// destructure it without `..`.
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

/// Asserts that a struct has at least these fields. Use this only for a struct that no program
/// could ever construct, because it was released with a private field, as `#[non_exhaustive]`, or
/// without a path.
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

/// Asserts that an enum has exactly these variants and fields, and that the variants can be
/// imported.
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

/// Asserts that a function, or the constructor of a tuple struct, has this signature.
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

/// Asserts that a constant has this type. Its value may change.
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

/// Asserts that two paths name the same type.
macro_rules! alias {
    ($alias:ty = $type:ty) => {
        const _: () = {
            fn check<'a>(value: &mut $alias) {
                let _: *mut $type = value;
            }
        };
    };
}

/// Asserts that a type implements `Default`.
macro_rules! default {
    ($type:ty) => {
        signature!(Default::default: fn() -> $type);
    };
}

/// Asserts the element type of a `heapless::Vec` field. This test cannot name `heapless::Vec`
/// itself.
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
