//! The public names of every release of the library, each under its path and with its type.
//!
//! Nothing here runs: the test is that it compiles. If it does not, a program that was written for
//! a release no longer compiles either; bring the name back, and leave its line as it is. A new
//! release adds its names, to the file of their top module.
//!
//! `use path as _` asks for a module, a trait or an alias. `_` stands for a type that has no public
//! path or is another crate's. What is generic is checked with one choice of types. `'a` and `'b`
//! are any lifetimes, and `'a` is the longer.
#![allow(dead_code, deprecated, unused_imports)]
#![allow(clippy::extra_unused_lifetimes, clippy::type_complexity)]

// Types are compared behind `*mut`, where the compiler turns none into another.

/// A struct has these fields, and perhaps more.
macro_rules! fields {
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

/// An enum has these variants, and perhaps more; they can be imported.
macro_rules! variants {
    (@payloads $enum:path {
        $($variant:ident $(($($item:ty),*))? $({ $($field:tt)* })?),* $(,)?
    }) => {
        const _: () = {
            type Enum<'a> = $enum;
            fn check<'a>() {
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
        if let Some(Enum::$variant { $($field,)* .. }) = crate::any::<&mut Option<Enum<$a>>>() {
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

mod board;
mod cli;
mod config;
mod control;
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
mod uplink;
mod watch;
mod witness;

/// A value of any type, for checks that are compiled and never called.
fn any<T>() -> T {
    unreachable!("no check is called")
}
