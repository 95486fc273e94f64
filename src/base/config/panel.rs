//! GPIO settings: heartbeat wires, and the status LEDs and switchover button of `[panel]`.
use super::write::TomlEntries;

/// A heartbeat wire to the other node: `[[link]] gpio`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Wire {
    /// The output pin, toggled at every heartbeat.
    pub drive: String,
    /// The input pin, wired to the other node's output.
    pub watch: String,
}

/// The optional pins of the LEDs and the button.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Panel {
    /// Lit while this node owns a group.
    pub owner: Option<String>,
    /// Lit while this node owns no group and is ready to take over.
    pub standby: Option<String>,
    /// Lit while a problem needs attention.
    pub alarm: Option<String>,
    /// Triggers a switchover when held for two seconds.
    pub button: Option<String>,
}

impl Panel {
    /// Whether no pin is configured.
    pub fn is_empty(&self) -> bool {
        *self == Panel::default()
    }

    /// Each configuration key with its pin.
    pub fn pins(&self) -> [(&'static str, &Option<String>); 4] {
        [
            ("owner", &self.owner),
            ("standby", &self.standby),
            ("alarm", &self.alarm),
            ("button", &self.button),
        ]
    }

    /// Serialises the table for `latido.toml`; empty if no pin is configured.
    pub(super) fn table(&self) -> String {
        let pins = self.pins().into_iter().filter_map(|(key, pin)| Some((key, pin.as_ref()?)));
        TomlEntries::of(pins).under_if_any("[panel]")
    }
}
