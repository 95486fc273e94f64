//! Macros that connect the released copy of a type with the internal type.

/// Implements `From` (released to internal) and `TryFrom` (back) for a struct that has a released
/// copy because its fields do. The first fields are moved. Those in `lists` are vectors of other
/// released copies. A `new` field is one that the copy lacks, given with the configuration table
/// and key that fill it.
macro_rules! conversions {
    ($copy:ident = $inner:ty { $($same:ident),+ } lists { $($list:ident),+ }
        $(new { $new:ident: $table:literal $key:literal })*) => {
        impl From<$copy> for $inner {
            fn from(copy: $copy) -> Self {
                Self {
                    $($same: copy.$same,)+
                    $($list: copy.$list.into_iter().map(Into::into).collect(),)+
                    $($new: Default::default(),)*
                }
            }
        }

        impl TryFrom<$inner> for $copy {
            type Error = crate::released::config::NewKey;

            fn try_from(inner: $inner) -> Result<Self, Self::Error> {
                $(if inner.$new.iter().next().is_some() {
                    return Err(Self::Error { table: $table, key: $key });
                })*
                $(let $list = inner.$list.into_iter().map(TryInto::try_into);)+
                Ok(Self { $($same: inner.$same,)+ $($list: $list.collect::<Result<_, _>>()?,)+ })
            }
        }
    };
}

/// Public methods that call the method of the same name on `self.inner()`.
macro_rules! forward {
    ($($(#[$doc:meta])* fn $name:ident(&self $(, $arg:ident: $type:ty)*) $(-> $out:ty)?;)+) => {$(
        $(#[$doc])*
        pub fn $name(&self $(, $arg: $type)*) $(-> $out)? {
            self.inner().$name($($arg),*)
        }
    )+};
    ($($(#[$doc:meta])* fn $name:ident(&mut self $(, $arg:ident: $type:ty)*) -> $out:ty;)+) => {$(
        $(#[$doc])*
        pub fn $name(&mut self $(, $arg: $type)*) -> $out {
            self.inner().$name($($arg),*)
        }
    )+};
}
