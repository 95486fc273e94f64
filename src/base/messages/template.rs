//! Message templates: entries of the English catalogue whose arguments are not yet filled in.

/// A message template, the type of the constants in [`ids`](super::ids).
#[derive(Clone, Copy, Debug)]
pub struct Template {
    id: &'static str,
    english: &'static str,
    arguments: &'static [&'static str],
}

impl Template {
    pub(super) const fn new(
        id: &'static str,
        english: &'static str,
        arguments: &'static [&'static str],
    ) -> Template {
        Template { id, english, arguments }
    }

    /// The id as written in the catalogue and in JSON, such as `node-dead`.
    pub const fn id(&self) -> &'static str {
        self.id
    }

    #[doc(hidden)]
    pub const fn english(&self) -> &'static str {
        self.english
    }

    /// Whether the template takes exactly the arguments in `names`, in any order.
    #[doc(hidden)]
    pub const fn takes(&self, names: &[&str]) -> bool {
        let mut wanted = self.arguments;
        while let [name, rest @ ..] = wanted {
            if !contains(names, name) {
                return false;
            }
            wanted = rest;
        }
        names.len() == self.arguments.len()
    }
}

const fn contains(mut names: &[&str], name: &str) -> bool {
    while let [first, rest @ ..] = names {
        if first.as_bytes().eq_ignore_ascii_case(name.as_bytes()) {
            return true;
        }
        names = rest;
    }
    false
}
