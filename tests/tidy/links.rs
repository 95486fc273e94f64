//! Tests that every link between the pages points to an existing file and heading.
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

/// The directories that contain documentation. The empty string is the repository root.
const FOLDERS: [&str; 6] = ["", "docs", "packaging", "boards", "memory-layout", "benches"];

/// A directory and all those below it.
fn tree(folder: PathBuf) -> Vec<PathBuf> {
    let entries = fs::read_dir(&folder).expect("readable");
    let below = entries.map(|entry| entry.expect("readable").path()).filter(|path| path.is_dir());
    below.flat_map(tree).chain([folder]).collect()
}

/// The lines of a page that are outside code blocks.
fn prose(page: &str) -> impl Iterator<Item = &str> {
    let mut in_code = false;
    page.lines().filter(move |line| {
        let fence = line.starts_with("```");
        in_code ^= fence;
        !in_code && !fence
    })
}

/// The link anchor of a heading: lower case, with hyphens for spaces and no punctuation.
fn anchor(heading: &str) -> String {
    let kept =
        heading.trim().chars().filter(|c| c.is_alphanumeric() || matches!(c, ' ' | '-' | '_'));
    kept.collect::<String>().to_lowercase().replace(' ', "-")
}

fn anchors(page: &str) -> BTreeSet<String> {
    let headings = prose(page).filter(|line| line.starts_with('#'));
    headings.map(|line| anchor(line.trim_start_matches('#'))).collect()
}

/// The targets of a page's links, excluding external links.
fn links(page: &str) -> Vec<String> {
    let text = prose(page).collect::<Vec<_>>().join("\n");
    let targets = text.split("](").skip(1).filter_map(|rest| rest.split_once(')'));
    let targets = targets.map(|(target, _)| target.to_owned());
    targets.filter(|target| !target.contains("://")).collect()
}

/// Returns why a link on a page in `folder` is broken, or `None` if it is valid.
fn broken(folder: &Path, page: &str, link: &str) -> Option<String> {
    let (path, heading) = link.split_once('#').unwrap_or((link, ""));
    let target = folder.join(path);
    if !path.is_empty() && !target.exists() {
        return Some("no such file".to_owned());
    }
    let there = match path {
        "" => page.to_owned(),
        _ if heading.is_empty() => return None,
        _ => fs::read_to_string(&target).expect("readable"),
    };
    (!anchors(&there).contains(heading)).then(|| "no such heading".to_owned())
}

#[test]
fn links_lead_somewhere() {
    let root = latido_testing::repository("");
    let mut complaints = Vec::new();
    let mut pages = 0;
    let trees = ["src", "tests/sim"].into_iter().flat_map(|it| tree(root.join(it)));
    for folder in FOLDERS.map(|it| root.join(it)).into_iter().chain(trees) {
        let entries = fs::read_dir(&folder).expect("readable");
        let files = entries.map(|entry| entry.expect("readable").path());
        let files: Vec<PathBuf> =
            files.filter(|file| file.extension().is_some_and(|e| e == "md")).collect();
        for file in files {
            pages += 1;
            let page = fs::read_to_string(&file).expect("readable");
            // In the book's table of contents, an empty link is the title of a section.
            let is_title = |link: &String| link.is_empty() && file.ends_with("SUMMARY.md");
            for link in links(&page).into_iter().filter(|link| !is_title(link)) {
                let why = broken(&folder, &page, &link);
                complaints.extend(why.map(|why| format!("{}: {link}: {why}", file.display())));
            }
        }
    }
    assert!(pages > 10, "only {pages} pages in {root:?}");
    assert!(complaints.is_empty(), "{}", complaints.join("\n"));
}

#[test]
fn headings_are_called_as_in_links() {
    assert_eq!(anchor(" What `assume-dead` means"), "what-assume-dead-means");
    assert_eq!(anchor(" [[fence]]"), "fence");
    let page = "# A\n```\n# no heading, [no link](x)\n```\n[b](#a) [c](https://d)\n";
    assert_eq!(anchors(page).len(), 1);
    assert_eq!(links(page), ["#a"]);
    assert_eq!(broken(Path::new("."), page, "#a"), None);
    assert_eq!(broken(Path::new("."), page, "#b").as_deref(), Some("no such heading"));
}
