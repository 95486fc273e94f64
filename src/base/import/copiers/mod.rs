//! Conversion of incron and lsyncd configurations to `[[sync]]` tables. Anything that Latido does
//! differently or does not support is reported line by line.
mod incron;
mod lsyncd;
mod lua;
mod rsync;

use latido_config::characters::Syntax;
use latido_config::diagnostic::{At, Diagnostics};
use latido_config::own_place;
use latido_config::{Diagnostic, FileSync, files};
use std::collections::BTreeSet;
use std::path::{Component, Path, PathBuf};

/// A program that copies files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Copier {
    /// incron, configured by an incrontab.
    Incron,
    /// lsyncd, configured in Lua.
    Lsyncd,
}

/// The result of a conversion.
#[derive(Clone, Debug, Default)]
pub struct Copied {
    /// The `[[sync]]` tables, with no group set.
    pub syncs: Vec<FileSync>,
    /// Errors in the file, and differences in Latido's behaviour.
    pub diagnostics: Vec<Diagnostic>,
}

impl Copied {
    /// The tables in `latido.toml` syntax. The owner of `group` has the authoritative copy.
    pub fn tables(&self, group: Option<&str>) -> String {
        let table = |sync: &FileSync| {
            let group = group.unwrap_or_default().to_owned();
            FileSync { group, ..sync.clone() }.table()
        };
        self.syncs.iter().map(table).collect()
    }
}

/// A directory that is copied.
struct CopiedDir {
    path: PathBuf,
    exclude: Vec<String>,
    /// The bandwidth limit, in KiB per second.
    bwlimit: Option<u32>,
    numeric_ids: bool,
    /// The destination host.
    host: Option<String>,
    at: At,
}

/// Reports the options of one command or table that are not converted.
struct Dropped<'a> {
    report: &'a mut Diagnostics,
    /// Options that affect no file, and the location of the first. They share one warning.
    needless: Option<(Vec<String>, At)>,
}

impl<'a> Dropped<'a> {
    /// The fix for an option that has no specific advice.
    const DEFAULT_FIX: &'static str = "if you need it, keep the existing tool for this directory";

    fn new(report: &'a mut Diagnostics) -> Dropped<'a> {
        Dropped { report, needless: None }
    }

    fn name(&mut self, option: &str, fix: &str, at: At) {
        self.report.warning(at, format!("`{option}` has no equivalent"), fix);
    }

    fn needless(&mut self, option: &str, at: At) {
        self.needless.get_or_insert((Vec::new(), at)).0.push(format!("`{option}`"));
    }
}

impl Drop for Dropped<'_> {
    fn drop(&mut self) {
        if let Some((options, at)) = self.needless.take() {
            let fix = "nothing to do: Latido has its own connection, timing and log";
            self.report.warning(at, format!("not carried over: {}", options.join(", ")), fix);
        }
    }
}

/// Reads and converts an incron or lsyncd configuration.
pub fn read_copier(copier: Copier, path: &Path) -> Copied {
    let mut report = Diagnostics::default();
    let fix = match copier {
        Copier::Incron => "export your table with `incrontab -l > FILE`",
        Copier::Lsyncd => "it is usually /etc/lsyncd/lsyncd.conf.lua or /etc/lsyncd.conf",
    };
    let Some((file, text)) = files::text(&mut report, path, Syntax::Toml, fix) else {
        return Copied { syncs: Vec::new(), diagnostics: report.finish() };
    };
    let sources = match copier {
        Copier::Incron => incron::read(&text, file, &mut report),
        Copier::Lsyncd => lsyncd::read(&text, file, &mut report),
    };
    let hosts: BTreeSet<String> = sources.iter().filter_map(|it| it.host.clone()).collect();
    let syncs = gather(sources, &mut report);
    if !syncs.is_empty() && !hosts.is_empty() {
        let message = format!("the files were copied to {}", Vec::from_iter(hosts).join(", "));
        let fix = "Latido copies them only to the other nodes of the group";
        report.warning(At::file(file), message, fix);
    }
    if !syncs.is_empty() {
        let message = "two programs that copy the same files undo each other's work";
        let fix = "stop the other program on all nodes before you add these tables";
        report.warning(At::file(file), message, fix);
    }
    Copied { syncs, diagnostics: report.finish() }
}

/// Merges all directories into one `[[sync]]`, because a group can have only one. They therefore
/// share `exclude`.
fn gather(sources: Vec<CopiedDir>, report: &mut Diagnostics) -> Vec<FileSync> {
    let mut kept: Vec<CopiedDir> = Vec::new();
    let bwlimit = sources.iter().filter_map(|source| source.bwlimit).min();
    for source in sources {
        if let Some(lowest) = bwlimit.filter(|_| source.bwlimit != bwlimit) {
            let message = format!("this directory gets the `bwlimit` of another one, {lowest}");
            report.warning(source.at, message, "a group has one limit: review `bwlimit`");
        }
        let shown = source.path.display();
        if let Some(own) = own_place(&source.path) {
            let message = format!("cannot replicate {shown}: {own} is specific to each node");
            report.warning(source.at, message, "list the directories that your services write to");
        } else if source.path.is_file() {
            let fix = "use its parent directory, if all of that should be replicated";
            report.warning(source.at, format!("{shown} is not a directory"), fix);
        } else if let Some(outer) = kept.iter().find(|it| source.path.starts_with(&it.path)) {
            // Merge into the parent: unlike the other tools, Latido always watches recursively.
            warn_nested(&source, outer, report);
        } else {
            for inner in kept.extract_if(.., |other| other.path.starts_with(&source.path)) {
                warn_nested(&inner, &source, report);
            }
            kept.push(source);
        }
    }
    let exclude = united_excludes(&kept, report);
    let numeric_ids = kept.iter().any(|dir| dir.numeric_ids);
    let paths: Vec<PathBuf> = kept.into_iter().map(|dir| dir.path).collect();
    let first = paths.first().cloned().map(FileSync::of);
    first
        .map(|first| FileSync { paths, exclude, bwlimit, numeric_ids, ..first })
        .into_iter()
        .collect()
}

/// Returns the union of all exclude patterns. Warns about each directory that gains patterns as a
/// result.
fn united_excludes(dirs: &[CopiedDir], report: &mut Diagnostics) -> Vec<String> {
    let mut all: Vec<String> = Vec::new();
    for pattern in dirs.iter().flat_map(|dir| &dir.exclude) {
        if !pattern.is_empty() && !pattern.contains('\0') && !all.contains(pattern) {
            all.push(pattern.clone());
        }
    }
    for dir in dirs {
        let new = all.iter().filter(|pattern| !dir.exclude.contains(pattern));
        let new: Vec<String> = new.map(|pattern| format!("`{pattern}`")).collect();
        if !new.is_empty() {
            let (new, path) = (new.join(", "), dir.path.display());
            let message = format!("{new} will no longer be copied in {path}");
            let fix = "`exclude` applies to all `paths`: remove or narrow patterns that match \
                        needed files";
            report.warning(dir.at, message, fix);
        }
    }
    all
}

/// Warns if a directory is merged into a parent that has different exclusions.
fn warn_nested(inner: &CopiedDir, outer: &CopiedDir, report: &mut Diagnostics) {
    if inner.exclude != outer.exclude {
        let (path, above) = (inner.path.display(), outer.path.display());
        let message = format!("{path} is covered by {above}, which has different exclusions");
        let fix = "review `exclude`: it may exclude this directory, or too little of it";
        report.warning(inner.at, message, fix);
    }
}

/// Normalises an absolute path; `None` if it is relative or contains `..` or NUL.
fn full_path(text: &str) -> Option<PathBuf> {
    let path = Path::new(text);
    let plain = path.is_absolute() && path.components().all(|part| part != Component::ParentDir);
    // Removes trailing and repeated slashes.
    (plain && !text.contains('\0')).then(|| path.components().collect())
}

/// Warns if the target path differs from the source path.
fn warn_moved(path: &Path, went: &str, at: At, report: &mut Diagnostics) {
    let went = went.trim_end_matches('/');
    if full_path(went).as_deref() != Some(path) {
        let message = format!("{} was copied to {went} on the other machine", path.display());
        let fix = "Latido uses the same path on all nodes: move the files there once";
        report.warning(at, message, fix);
    }
}

/// Warns that Latido replicates deletions.
fn warn_deletes(why: &str, at: At, report: &mut Diagnostics) {
    let message = format!("deletions were not replicated {why}");
    let fix = "Latido replicates deletions and keeps no copy: if you need one, make backups";
    report.warning(at, message, fix);
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;

    /// The tables, and each diagnostic as `line: message`.
    fn read(copier: Copier, text: &str) -> (String, Vec<String>) {
        let temp = TempDir::new();
        let path = temp.path("copier.conf");
        std::fs::write(&path, text).expect("written");
        let copied = read_copier(copier, &path);
        let warnings = copied.diagnostics.iter().filter(|one| one.line > 0);
        let warnings = warnings.map(|one| format!("{}: {}; {}", one.line, one.message, one.fix));
        (copied.tables(None), warnings.collect())
    }

    #[track_caller]
    fn assert_mentions(warnings: &[String], words: &[&str]) {
        assert_eq!(warnings.len(), words.len(), "{warnings:#?}");
        for (line, word) in warnings.iter().zip(words) {
            assert!(line.contains(word), "{word}: {line}");
        }
    }

    #[test]
    fn an_incrontab_is_understood() {
        let text = "# the web\r\n\
            /var/www IN_MODIFY,IN_CREATE rsync -avz --delete --exclude '*.tmp' $@/ \
              u@host:/var/www/\r\n\
            /var/www/img IN_ALL_EVENTS,loopable=true rsync -az --delete --exclude=*.tmp $@/ \
              host:/var/www/img\r\n\
            /srv/my\\ files IN_CLOSE_WRITE,recursive=false scp $@/$# host:'/srv/my files/'\r\n";
        let (tables, warnings) = read(Copier::Incron, text);
        assert_eq!(
            tables,
            "\n[[sync]]\npaths = [\"/var/www\", \"/srv/my files\"]\nexclude = [\"*.tmp\"]\n"
        );
        let other = "4: `*.tmp` will no longer be copied in /srv/my files";
        let idle = ["2: not carried over: `-v`, `-z`", "3: not carried over: `-z`"];
        let last = ["4: subdirectories were not copied", "4: deletions were not replicated", other];
        assert_mentions(&warnings, &[&idle[..], &last].concat());
    }

    #[test]
    fn what_incron_did_otherwise_is_said() {
        let text = "/var/www IN_MODIFY rsync -avz --delete $@ user@host:/var/www/\n\
            /srv/a IN_MODIFY rsync -a --delete $@/ /mnt/backup/\n\
            /srv/b IN_MODIFY /usr/local/bin/tell.sh $@ $#\n\
            /srv/c IN_MODIFY\n\
            /srv/d IN_MODFIY rsync -a --delete $@/ host:/srv/d\n\
            /etc/latido IN_MODIFY rsync -a --delete $@/ host:/etc/latido\n\
            /srv/e 2 rsync -a --delete --bwlimit=100 -e 'ssh -p 22' $@/ host::module/e\n";
        let (tables, warnings) = read(Copier::Incron, text);
        assert_eq!(
            tables,
            "\n[[sync]]\npaths = [\"/var/www\", \"/srv/d\", \"/srv/e\"]\nbwlimit = 100\n"
        );
        assert_mentions(
            &warnings,
            &[
                "4: a line needs three fields",
                "1: /var/www was copied to /var/www/www on the other machine",
                "1: not carried over: `-v`, `-z`",
                "1: this directory gets the `bwlimit` of another one, 100",
                "2: the target is on this machine",
                "3: cannot determine what /usr/local/bin/tell.sh does",
                "5: unknown event IN_MODFIY; did you mean `IN_MODIFY`?",
                "5: this directory gets the `bwlimit`",
                "6: this directory gets the `bwlimit`",
                "6: cannot replicate /etc/latido",
                "7: the path of module/e is set in the remote rsyncd.conf",
                "7: not carried over: `-e`",
            ],
        );
    }

    #[test]
    fn what_a_shell_makes_of_a_command_is_understood() {
        let www = "paths = [\"/srv/www\"]\n";
        let without = |patterns: &str| format!("{www}exclude = [{patterns}]\n");
        for (command, table, words) in [
            ("/srv/www/* b:/srv/www/", www.into(), &["begin with a dot", "deletions were not"][..]),
            ("$@/ b:$@", www.into(), &[]),
            ("$@/$# b:$@/$#", www.into(), &["deletions were not replicated for files"]),
            ("$@/ b:/srv/www/ >> /var/log/sync.log 2>&1", www.into(), &["`>>/var/log/sync.log`"]),
            ("> log --exclude a $@/ b:$@", without("\"a\""), &["not carried over: `>log`"]),
            ("-f '- a' -f'+ b' $@/ b:$@", without("\"a\""), &["`-f` has no equivalent"]),
            ("-e 'sshpass -p R' -essh $@/ b:$@", www.into(), &["over: `-e`, `-e`; nothing"]),
            ("--bwlimit 1.5m $@/ b:$@", format!("{www}bwlimit = 1536\n"), &[]),
            ("--bwlimit=1 $@/ b:$@", www.into(), &["`--bwlimit` has no equivalent"]),
            ("$@/ $@/*.php b:$@", www.into(), &["`/srv/www/*.php` is not the absolute path"]),
            ("/srv/up b:/srv", "paths = [\"/srv/up\"]\n".into(), &["only when /srv/www changed"]),
            ("$@/ b:/srv/www/ && logger done", www.into(), &["`logger done` is not run"]),
            ("$@/ b:/srv/www/; logger done", www.into(), &["`logger done` is not run"]),
            ("--remove-source-files $@/ b:$@", www.into(), &["`--remove-source-files` has no"]),
            ("/srv/www /srv/up b:/srv/", "paths = [\"/srv/www\", \"/srv/up\"]\n".into(), &[]),
            ("--exclude={'cache','*.log'} $@/ b:$@", without("\"cache\", \"*.log\""), &[]),
            ("--exclude=/www/cache $@ b:/srv", without("\"/cache\""), &[]),
            ("-R --exclude=/srv/www/cache $@/ b:/", without("\"/cache\""), &[]),
            ("--include=*.php --exclude=* $@/ b:$@", www.into(), &["--include", "everything"]),
        ] {
            let line = format!("/srv/www IN_MODIFY rsync -a --delete {command}\n");
            let (tables, warnings) = read(Copier::Incron, &line);
            assert_eq!(tables, format!("\n[[sync]]\n{table}"), "{command}");
            assert_mentions(&warnings, words);
        }
        let (tables, warnings) = read(Copier::Incron, "/etc/passwd 2 rsync --delete $@ b:/etc/\n");
        assert_eq!(tables, "");
        assert_mentions(&warnings, &["/etc/passwd is not a directory"]);
    }

    #[test]
    fn nothing_is_left_out_otherwise_without_a_word() {
        let text = "local secret = { \"wp-config.php\", \"uploads\" }\n\
            sync { default.rsync, source = \"/srv/www\", exclude = secret }\n\
            sync { default.rsync, source = \"/srv/www/uploads\", exclude = { site .. \"/x\" } }\n";
        let (tables, warnings) = read(Copier::Lsyncd, text);
        let table = "paths = [\"/srv/www\"]\nexclude = [\"wp-config.php\", \"uploads\"]\n";
        assert_eq!(tables, format!("\n[[sync]]\n{table}"));
        assert_mentions(
            &warnings,
            &["3: /srv/www/uploads is covered by", "3: these exclusions are computed"],
        );
    }

    #[test]
    fn lsyncds_lua_is_understood_however_it_is_written() {
        let text = "-- all of it\n\
            settings { logfile = \"/var/log/lsyncd.log\", statusFile = '/x', }\n\
            --[[ sync { default.rsync, source = \"/no\", target = \"h:/no\" } ]]\n\
            local base = \"/srv\"\n\
            sync {\n  default.rsync,\n  source = base .. \"/www/\",\n\
              target = \"host:/srv/www\",\n\
              exclude = { '*.tmp', \".git\" }, delay = 5,\n\
              rsync = { archive = true, _extra = { \"--exclude=cache/\" } },\n}\n\
            sync(default.rsyncssh, { source=[[/srv/db]], host=\"other\", \
              targetdir=\"/srv/db/\", delete=true });\n\
            sync { default.rsyncssh, source = \"/home\", host = \"h\", targetdir = \"/home\" }\n";
        let (tables, warnings) = read(Copier::Lsyncd, text);
        assert_eq!(
            tables,
            "\n[[sync]]\npaths = [\"/srv/www\", \"/srv/db\", \"/home\"]\n\
             exclude = [\"*.tmp\", \".git\", \"cache/\"]\n"
        );
        let other = [
            "12: `*.tmp`, `.git`, `cache/` will no longer be copied in /srv/db",
            "13: `*.tmp`, `.git`, `cache/` will no longer be copied in /home",
        ];
        let idle = ["2: not carried over: `logfile`, `statusFile`", "9: not carried over: `delay`"];
        assert_mentions(&warnings, &[idle, other].concat());
    }

    #[test]
    fn what_lsyncd_did_otherwise_is_said() {
        let text = "servers = { \"a\", \"b\" }\n\
            for _, server in ipairs(servers) do\n\
            sync { default.rsync, source = \"/srv/a\", target = server .. \":/srv/a\" }\nend\n\
            sync { default.direct, source = \"/srv/b\", target = \"/mnt/b\" }\n\
            sync { default.rsync, source = find(\"x\"), target = \"h:/x\" }\n\
            bash = { onCreate = function(event) if event then print(1, 2) end end, }\n\
            sync { bash, source = \"/srv/c\" }\n\
            sync { default.rsync, source = \"/srv/d\", target = \"h:/srv/e\", delete = false,\n\
              filter = { \"- x\" } }\n\
            sync { default.rsync, target = \"h:/x\" }\n";
        let (tables, warnings) = read(Copier::Lsyncd, text);
        assert_eq!(tables, "\n[[sync]]\npaths = [\"/srv/a\", \"/srv/d\"]\n");
        assert_mentions(
            &warnings,
            &[
                "11: this `sync` has no source",
                "2: this Lua code is not executed",
                "3: `target` is computed at run time",
                "5: the target is on this machine",
                "6: the source directory is computed at run time",
                "8: `bash` is a custom sync mode",
                "9: /srv/d was copied to /srv/e",
                "9: deletions were not replicated",
                "10: `filter` has no equivalent",
            ],
        );
    }

    #[test]
    fn what_is_no_lua_does_no_harm() {
        for text in ["sync {", "sync { \"", "sync {{{{", "--[[", "sync = = }", "}}}", "[==[", "\\"]
        {
            let (tables, _) = read(Copier::Lsyncd, text);
            assert_eq!(tables, "", "{text}");
        }
        read(Copier::Lsyncd, &"sync {".repeat(5000));
        read(Copier::Lsyncd, &format!("sync {}", "{".repeat(50_000)));
    }
}
