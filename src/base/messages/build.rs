//! The compiler of the catalogues. It parses the Fluent files, and compares the languages.
//!
//! Fluent's runtime would parse them in each daemon and keep the syntax tree in locked memory. A
//! compiled message is a string constant that is linked only where it is used.
mod syntax;

use fluent_syntax::ast::{
    Entry, Expression, InlineExpression, Pattern, PatternElement, VariantKey,
};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::{env, fs};
use syntax::{CLOSE, END, ENTRY, SELECT, VALUE, VARIANT};

/// One message in one language.
#[derive(Default)]
struct Compiled {
    pattern: String,
    arguments: BTreeSet<String>,
}

fn main() {
    if let Err(why) = build() {
        println!("cargo::error={why}");
    }
}

fn build() -> Result<(), String> {
    let (english, spanish) = (read("en")?, read("es")?);
    if let Some(id) = spanish.keys().find(|id| !english.contains_key(*id)) {
        return Err(format!("`{id}` is in es/ and not in en/: add it there, or remove it"));
    }
    let [mut ids, mut en, mut es] = [const { String::new() }; 3];
    for (id, Compiled { pattern, arguments }) in &english {
        let other = spanish.get(id).ok_or(format!("`{id}` is missing in es/: translate it"))?;
        // A translation may omit selectors, but must use every value and add none.
        if let Some(name) = other.arguments.difference(arguments).next() {
            return Err(format!("`{id}` has ${name} in es/ and not in en/"));
        }
        let mut values = pattern.split(VALUE).skip(1).filter_map(|it| it.split(CLOSE).next());
        if let Some(name) = values.find(|name| !other.arguments.contains(*name)) {
            return Err(format!("`{id}` has ${name} in en/ and not in es/"));
        }
        let (name, arguments) = (id.replace('-', "_"), Vec::from_iter(arguments));
        let _ = writeln!(
            ids,
            "pub const {name}: Template = Template::new({id:?}, {pattern:?}, &{arguments:?});"
        );
        let _ = write!(en, "{ENTRY}{id}{CLOSE}{pattern}");
        let _ = write!(es, "{ENTRY}{id}{CLOSE}{}", other.pattern);
    }
    let out = PathBuf::from(env::var_os("OUT_DIR").ok_or("no OUT_DIR")?);
    let files = [("ids.rs", ids), ("en", en), ("es", es)];
    let written = files.iter().try_for_each(|(name, text)| fs::write(out.join(name), text));
    written.map_err(|error| error.to_string())
}

/// All messages of a language.
fn read(language: &str) -> Result<BTreeMap<String, Compiled>, String> {
    println!("cargo::rerun-if-changed={language}");
    let mut messages = BTreeMap::new();
    for file in fs::read_dir(language).map_err(|error| format!("{language}: {error}"))?.flatten() {
        let path = file.path();
        if path.extension().is_some_and(|extension| extension == "ftl") {
            read_file(&path, &mut messages).map_err(|why| format!("{}: {why}", path.display()))?;
        }
    }
    Ok(messages)
}

fn read_file(path: &Path, messages: &mut BTreeMap<String, Compiled>) -> Result<(), String> {
    let text = fs::read_to_string(path).map_err(|error| error.to_string())?;
    let file = fluent_syntax::parser::parse_runtime(text.as_str()).map_err(|(_, errors)| {
        let line = text.bytes().take(errors[0].pos.start).filter(|byte| *byte == b'\n').count();
        format!("line {}: {}", line + 1, errors[0])
    })?;
    for entry in file.body {
        let Entry::Message(message) = entry else { return Err("terms are not supported".into()) };
        let id = message.id.name;
        let value = message.value.filter(|_| message.attributes.is_empty());
        let value = value.ok_or(format!("`{id}`: attributes are not supported"))?;
        let mut compiled = Compiled::default();
        compiled.add(&value).map_err(|why| format!("`{id}`: {why}"))?;
        if messages.insert(id.to_owned(), compiled).is_some() {
            return Err(format!("`{id}` is defined twice"));
        }
    }
    Ok(())
}

impl Compiled {
    fn add(&mut self, pattern: &Pattern<&str>) -> Result<(), &'static str> {
        for element in &pattern.elements {
            match element {
                // A message is one paragraph, however its lines are broken in the file.
                PatternElement::TextElement { value } => self.pattern += &value.replace('\n', " "),
                PatternElement::Placeable { expression } => self.add_expression(expression)?,
            }
        }
        Ok(())
    }

    fn add_expression(&mut self, expression: &Expression<&str>) -> Result<(), &'static str> {
        use InlineExpression::{StringLiteral, VariableReference};
        match expression {
            Expression::Inline(StringLiteral { value }) => {
                self.pattern += &fluent_syntax::unicode::unescape_unicode_to_string(value);
            }
            Expression::Inline(VariableReference { id }) => self.add_name(VALUE, id.name),
            Expression::Select { selector: VariableReference { id }, variants } => {
                self.add_name(SELECT, id.name);
                let (default, others): (Vec<_>, _) = variants.iter().partition(|it| it.default);
                for variant in others.into_iter().chain(default) {
                    let (VariantKey::Identifier { name: key }
                    | VariantKey::NumberLiteral { value: key }) = variant.key;
                    let key = if variant.default { "" } else { key };
                    let _ = write!(self.pattern, "{VARIANT}{key}{CLOSE}");
                    self.add(&variant.value)?;
                }
                self.pattern.push(END);
            }
            _ => return Err("only text, $arguments and choices by an $argument are supported"),
        }
        Ok(())
    }

    fn add_name(&mut self, mark: char, name: &str) {
        let _ = write!(self.pattern, "{mark}{name}{CLOSE}");
        self.arguments.insert(name.to_owned());
    }
}
