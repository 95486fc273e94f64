//! The searches and edits of `latido volume` in the text of a `latido.toml`.
use crate::VolumeSize;
use crate::characters::{self, Syntax};
use std::ops::Range;
use std::path::{Path, PathBuf};
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// Whether the text has any volume.
pub fn has_volume(text: &str) -> bool {
    span_in(text, None, |volume| Some(volume.span())).is_some()
}

/// The `paths` of all `[[sync]]` tables.
pub fn synced_paths(text: &str) -> Vec<PathBuf> {
    let plain = characters::plain(text, Syntax::Toml).text;
    let document = DeTable::parse_recoverable(&plain).0.into_inner();
    let paths = items(document.get("sync")).iter().flat_map(|it| items(it.get_ref().get("paths")));
    paths.filter_map(|path| path.get_ref().as_str().map(PathBuf::from)).collect()
}

/// The text with a new size for the volume that holds `path`; `None`: there is no such size.
pub fn resize_volume(text: &str, path: &Path, size: VolumeSize) -> Option<String> {
    let span = span_in(text, Some(path), |volume| Some(volume.get_ref().get("size")?.span()))?;
    Some(format!("{}\"{size}\"{}", &text[..span.start], &text[span.end..]))
}

/// The text without the volume that holds `path`; `None`: there is no such volume.
pub fn remove_volume(text: &str, path: &Path) -> Option<String> {
    let span = span_in(text, Some(path), |volume| {
        // Extend the span to the last value: that of a `[[group.resources]]` covers only its
        // header.
        let ends = volume.get_ref().as_table()?.values().map(|value| value.span().end);
        Some(volume.span().start..ends.fold(volume.span().end, usize::max))
    })?;
    let (before, after) = (text[..span.start].trim_end_matches([' ', '\t']), &text[span.end..]);
    let after = after.trim_start().strip_prefix(',').unwrap_or(after);
    let next_line = after.trim_start_matches([' ', '\t', '\r']).strip_prefix('\n');
    Some([before, next_line.filter(|_| before.ends_with('\n')).unwrap_or(after)].concat())
}

/// The span of a part of the volume that holds `path`, or else of the first volume.
fn span_in(
    text: &str,
    path: Option<&Path>,
    part: impl Fn(&Spanned<DeValue<'_>>) -> Option<Range<usize>>,
) -> Option<Range<usize>> {
    // Normalising preserves offsets, so the spans also apply to `text`.
    let plain = characters::plain(text, Syntax::Toml).text;
    let document = DeTable::parse_recoverable(&plain).0.into_inner();
    let groups = items(document.get("group")).iter();
    let mut resources = groups.flat_map(|group| items(group.get_ref().get("resources")));
    part(resources.find(|resource| {
        let mut paths = items(resource.get_ref().get("volume")).iter();
        resource.get_ref().get("ocf").is_none()
            && paths.any(|it| path.is_none() || it.get_ref().as_str().map(Path::new) == path)
    })?)
}

/// The items of an array, or a single value.
fn items<'v, 'i>(value: Option<&'v Spanned<DeValue<'i>>>) -> &'v [Spanned<DeValue<'i>>] {
    let Some(value) = value else { return &[] };
    value.get_ref().as_array().map_or(std::slice::from_ref(value), |items| items.as_ref())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_named_volume_is_edited() {
        let path = Path::new("/srv/b");
        for (before, after) in [
            (
                "resources = [\n  { volume = '/a' },\n  { volume = '/srv/b/', size = '1G' },\n]",
                "resources = [\n  { volume = '/a' },\n]",
            ),
            (
                "resources = [{ volume = ['/srv/b'], size = '1G' }, { service = 'x' }] # b",
                "resources = [ { service = 'x' }] # b",
            ),
            ("[[group.resources]]\nvolume = '/srv/b'\nsize = '1G'\n[log]", "[log]"),
        ] {
            let text = format!("[[group]]\n{before}");
            assert_eq!(remove_volume(&text, path), Some(format!("[[group]]\n{after}")));
            let grown = resize_volume(&text, path, "1.5 GB".parse().unwrap());
            assert_eq!(grown, Some(text.replace("'1G'", "\"1536MiB\"")));
            assert_eq!(remove_volume(&text, Path::new("/srv")), None);
        }
    }
}
