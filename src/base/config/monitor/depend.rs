//! Dependency expressions of services: `routers:ping && (SELF:dns || other:dns)`.
//!
//! mon evaluates them as Perl. Latido supports only Perl's logical operators. Names with no
//! operator between them must all be healthy, as in mon's own example.
use super::keywords::is_tag;

/// The maximum nesting depth.
const DEPTH_MAX: usize = 32;
const SAMPLE: &str = "write services as WATCH:SERVICE, combined with &&, ||, ! and brackets";
/// The binary operators, lowest precedence first.
const LEVELS: [&[&str]; 6] = [&["or", "xor"], &["and"], &["||"], &["&&"], &["|", "^"], &["&"]];
/// The lowest precedence level that is part of the operand of Perl's `not`.
const NOT_LEVEL: usize = 2;

/// Evaluates an expression, treating an invalid one as true. `is_healthy` is called with a watch
/// name and a service name. `SELF` is passed unchanged.
pub fn holds(expression: &str, is_healthy: &mut dyn FnMut((&str, &str)) -> bool) -> bool {
    evaluate(expression, is_healthy).unwrap_or(true)
}

/// Returns the (watch, service) pairs that `expression` refers to.
pub fn depends_on(expression: &str) -> Vec<(&str, &str)> {
    tokens(expression).into_iter().filter_map(name).collect()
}

/// Whether two names have no operator between them, which mon 1.3.6 evaluates as false.
pub(super) fn lacks_operator(expression: &str) -> bool {
    tokens(expression).windows(2).any(|pair| pair.iter().all(|token| name(token).is_some()))
}

/// Evaluates an expression. The error is a hint on how to fix it.
pub(super) fn evaluate(
    expression: &str,
    is_healthy: &mut dyn FnMut((&str, &str)) -> bool,
) -> Result<bool, String> {
    let tokens = tokens(expression);
    let mut reader = DependParser { rest: &tokens, is_healthy };
    let value = reader.level(0, 0).filter(|_| reader.rest.is_empty());
    value.ok_or_else(|| SAMPLE.to_owned())
}

fn name(token: &str) -> Option<(&str, &str)> {
    token.split_once(':').filter(|(watch, service)| is_tag(watch) && is_tag(service))
}

fn tokens(text: &str) -> Vec<&str> {
    let (mut tokens, mut rest) = (Vec::new(), text.trim());
    while !rest.is_empty() {
        let length = match rest.find(|c: char| "()!&|^".contains(c) || c.is_whitespace()) {
            Some(0) if rest.starts_with("&&") || rest.starts_with("||") => 2,
            Some(0) => 1,
            end => end.unwrap_or(rest.len()),
        };
        tokens.push(&rest[..length]);
        rest = rest[length..].trim_start();
    }
    tokens
}

struct DependParser<'a> {
    rest: &'a [&'a str],
    is_healthy: &'a mut dyn FnMut((&str, &str)) -> bool,
}

impl<'a> DependParser<'a> {
    fn take(&mut self) -> Option<&'a str> {
        let (first, rest) = self.rest.split_first()?;
        self.rest = rest;
        Some(first)
    }

    fn level(&mut self, level: usize, depth: usize) -> Option<bool> {
        let Some(operators) = LEVELS.get(level) else { return self.operand(depth) };
        let mut value = self.level(level + 1, depth)?;
        while let Some(&next) = self.rest.first() {
            let operator = match next {
                _ if operators.contains(&next) => self.take()?,
                _ if operators.contains(&"&&") && name(next).is_some() => "&&",
                _ => break,
            };
            let other = self.level(level + 1, depth)?;
            value = match operator {
                "or" | "||" | "|" => value || other,
                "xor" | "^" => value != other,
                _ => value && other,
            };
        }
        Some(value)
    }

    fn operand(&mut self, depth: usize) -> Option<bool> {
        match self.take().filter(|_| depth < DEPTH_MAX)? {
            "!" => self.operand(depth + 1).map(|value| !value),
            "not" => self.level(NOT_LEVEL, depth + 1).map(|value| !value),
            "(" => self.level(0, depth + 1).filter(|_| self.take() == Some(")")),
            "0" => Some(false),
            "1" => Some(true),
            token => name(token).map(|name| (self.is_healthy)(name)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn expressions_mean_what_they_mean_to_perl() {
        let value = |text: &str| evaluate(text, &mut |(_, service)| service == "up").ok();
        for text in ["a:up || a:down && a:down", "!a:down", "not a:down && a:up", "a:up b:up"] {
            assert_eq!(value(text), Some(true), "{text}");
        }
        for text in ["(a:up||a:down)&&a:down", "a:up a:down", "a:up || a:up and a:down"] {
            assert_eq!(value(text), Some(false), "{text}");
        }
        for text in ["", "a:up &&", "(a:up", "system('x')", "a", &"(".repeat(100_000)] {
            assert_eq!(value(text), None, "{text}");
        }
    }
}
