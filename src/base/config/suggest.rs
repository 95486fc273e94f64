//! Spelling suggestions ("did you mean …?").

/// The maximum length of a word to compare, in characters.
const WORD_MAX: usize = 64;

/// The candidate closest to `word`, ignoring case, if any is close enough. The first wins a tie.
pub fn suggest<'a>(word: &str, candidates: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let name = word.to_lowercase();
    let length = name.chars().count();
    if length == 0 || length > WORD_MAX {
        return None;
    }
    // Costs are doubled, so that a look-alike (o for 0) counts as half an edit.
    let limit = 2 * (length / 3).clamp(1, 3);
    let mut best: Option<(usize, &str)> = None;
    for candidate in candidates {
        let known = candidate.to_lowercase();
        // The names differ only in their domain.
        if host(&known) == host(&name) && known != name {
            return Some(candidate);
        }
        let cost = distance(&name, &known);
        if cost <= limit && best.is_none_or(|(least, _)| cost < least) {
            best = Some((cost, candidate));
        }
    }
    best.map(|(_, candidate)| candidate)
}

/// The part before the first dot.
fn host(name: &str) -> &str {
    name.split('.').next().unwrap_or(name)
}

/// Returns `did you mean …?` with the result of [`suggest`], or `otherwise` if there is no match.
pub fn did_you_mean(word: &str, candidates: &[&str], otherwise: &str) -> String {
    match suggest(word, candidates.iter().copied()) {
        Some(candidate) => format!("did you mean `{candidate}`?"),
        None => otherwise.to_string(),
    }
}

/// Twice the edit distance (insertions, deletions, substitutions and adjacent swaps). A look-alike
/// substitution counts only once, because the second comparison ignores it.
fn distance(a: &str, b: &str) -> usize {
    let shape = |c| match c {
        '0' => 'o',
        '1' | 'i' => 'l',
        '5' => 's',
        '8' => 'b',
        '_' => '-',
        other => other,
    };
    let shapes = |word: &str| word.chars().map(shape).collect::<String>();
    strsim::osa_distance(a, b) + strsim::osa_distance(&shapes(a), &shapes(b))
}

#[cfg(test)]
mod tests {
    use super::suggest;

    #[test]
    fn finds_what_was_meant() {
        let agents = ["IPaddr", "IPaddr2", "Filesystem", "drbddisk"];
        for (word, candidates, expected) in [
            ("IPadrrs", &agents[..], Some("IPaddr")),
            ("Fliesystem", &agents[..], Some("Filesystem")),
            ("vsftpd", &agents[..], None),
            ("localo", &["local1", "local0", "local2"][..], Some("local0")),
            ("sha", &["crc", "md5", "sha1"][..], Some("sha1")),
            ("Keepalive", &["keepalive", "deadtime"][..], Some("keepalive")),
            ("initial-dead", &["initial_dead"][..], Some("initial_dead")),
            ("lb1", &["lb2.office.example", "lb1.office.example"][..], Some("lb1.office.example")),
            ("", &["a"][..], None),
        ] {
            assert_eq!(suggest(word, candidates.iter().copied()), expected, "{word}");
        }
        assert_eq!(suggest(&"x".repeat(10_000), agents), None);
    }
}
