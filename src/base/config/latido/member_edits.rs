//! The edits of a valid `latido.toml` that add, remove or adapt a machine. Comments stay.
use super::per_node::{inner_table, is_local, local_keys};
use crate::characters::{self, Syntax};
use crate::{Medium, NodeConfig, ResourceSpec, Rule, position_of, rule_name};
use toml_edit::{Array, DocumentMut, InlineTable, Item, Table, TableLike, Value};

/// Where a new node is in the LAN.
pub struct NewNode<'a> {
    /// Its name.
    pub name: &'a str,
    /// Its interface.
    pub interface: &'a str,
    /// Its address there.
    pub address: &'a str,
    /// The node whose other settings it gets, and that node's interface in the LAN.
    pub model: (&'a str, &'a str),
}

/// A `latido.toml` that is being edited.
struct ConfigText {
    document: DocumentMut,
    is_crlf: bool,
}

/// Gets a key that may differ between nodes, its value, and the nodes that need one.
type LocalVisitor<'v> = dyn FnMut(&str, &mut Item, &[String]) + 'v;

impl ConfigText {
    fn edit(text: &str, change: impl FnOnce(&mut ConfigText)) -> Result<String, String> {
        let plain = characters::plain(&text.replace("\r\n", "\n"), Syntax::Toml).text;
        let document = plain.trim_start().parse().map_err(|error| format!("{error}"))?;
        let mut file = ConfigText { document, is_crlf: text.contains("\r\n") };
        change(&mut file);
        let text = file.document.to_string();
        Ok(if file.is_crlf { text.replace('\n', "\r\n") } else { text })
    }

    fn tables(&mut self, key: &str) -> Vec<&mut dyn TableLike> {
        self.document.get_mut(key).map(tables_in).unwrap_or_default()
    }

    /// The nodes, in the file's order.
    fn nodes(&mut self) -> Vec<String> {
        self.tables("cluster").pop().and_then(|it| names(it, "nodes")).unwrap_or_default()
    }

    fn each_local(&mut self, visit: &mut LocalVisitor<'_>) {
        let nodes = self.nodes();
        walk("", self.document.as_table_mut(), &nodes, visit);
    }

    fn set_rule(&mut self, rule: Rule) {
        let quorum = self.document.entry("quorum").or_insert(Item::Table(Table::new()));
        replace(&mut quorum["rule"], rule_name(rule).into());
    }

    /// Removes the tables of a list that `keeps` rejects.
    fn retain(&mut self, key: &str, keeps: &dyn Fn(&dyn TableLike) -> bool) {
        match self.document.get_mut(key) {
            Some(Item::ArrayOfTables(all)) => all.retain(|it| keeps(it)),
            Some(Item::Value(Value::Array(all))) => {
                all.retain(|it| it.as_inline_table().is_none_or(|it| keeps(it)));
            }
            _ => {}
        }
    }

    fn rename_ports(&mut self, node: &str, renamed: &[(String, String)]) {
        self.each_local(&mut |key, item, nodes| {
            let Some(me) = position_of(nodes, node) else { return };
            let own = item.as_table_like().and_then(|all| key_of(all, nodes, me));
            let value = own.as_ref().map_or(&*item, |own| &item[own]);
            let Some(old) = value.as_str().map(str::to_owned) else { return };
            let (port, alias) = match key {
                "interface" | "ethernet" | "serial" => (&*old, ""),
                "label" => old.split_at(old.find(':').unwrap_or(old.len())),
                _ => return,
            };
            let Some((_, new)) = renamed.iter().find(|(old, new)| old == port && new != port)
            else {
                return;
            };
            let new = format!("{new}{alias}");
            let each = nodes.iter().map(|it| (it, if *it == nodes[me] { &new } else { &old }));
            match own {
                Some(own) => replace(&mut item[&own], new.into()),
                None => replace(item, each.collect()),
            }
        });
    }
}

/// A table, or the tables of a list.
fn tables_in(item: &mut Item) -> Vec<&mut dyn TableLike> {
    match item {
        Item::ArrayOfTables(all) => all.iter_mut().map(|it| it as _).collect(),
        Item::Value(Value::Array(all)) => {
            all.iter_mut().filter_map(|it| Some(it.as_inline_table_mut()? as _)).collect()
        }
        other => other.as_table_like_mut().into_iter().collect(),
    }
}

fn walk(name: &str, table: &mut dyn TableLike, nodes: &[String], visit: &mut LocalVisitor<'_>) {
    let local = local_keys(name, table.contains_key("ocf"));
    let listed = names(table, "nodes").filter(|_| name == "link");
    let nodes = listed.as_deref().unwrap_or(nodes);
    for (key, item) in table.iter_mut() {
        if is_local(local, key.get()) {
            visit(key.get(), item, nodes);
        } else if let Some(inner) = inner_table(name, key.get()) {
            tables_in(item).into_iter().for_each(|it| walk(inner, it, nodes, visit));
        }
    }
}

fn names(table: &dyn TableLike, key: &str) -> Option<Vec<String>> {
    let names = table.get(key)?.as_array()?.iter().filter_map(Value::as_str);
    Some(names.map(str::to_ascii_lowercase).collect())
}

fn list<'t>(table: &'t mut dyn TableLike, key: &str) -> Option<&'t mut Array> {
    table.get_mut(key)?.as_array_mut()
}

/// The key of a per-node table that names a node.
fn key_of(values: &dyn TableLike, nodes: &[String], node: usize) -> Option<String> {
    values.iter().map(|it| it.0).find(|it| position_of(nodes, it) == Some(node)).map(str::to_owned)
}

/// Sets a value, and keeps the comment behind it.
fn replace(item: &mut Item, mut new: Value) {
    if let Some(old) = item.as_value() {
        *new.decor_mut() = old.decor().clone();
    }
    *item = Item::Value(new);
}

/// The text in which one node's interfaces and serial ports have other names: (old, new).
pub fn rename_ports(text: &str, node: &str, names: &[(String, String)]) -> Result<String, String> {
    ConfigText::edit(text, |file| file.rename_ports(node, names))
}

/// The text with the rule `majority`, a witness, and the `[[link]]` table that leads to it.
pub fn add_witness(text: &str, name: &str, link: &str) -> Result<String, String> {
    let text = ConfigText::edit(text, |file| file.set_rule(Rule::Majority))?;
    Ok(format!("{text}\n[[witness]]\nname = {}\n\n{}\n", crate::toml_string(name), link.trim_end()))
}

/// The text with one more node. It joins the links in the LAN, and comes last for each group that
/// all nodes may own, unless the group has a disk with two copies. `old` is the model's view.
pub fn add_node(text: &str, old: &NodeConfig, new: &NewNode<'_>) -> Result<String, String> {
    let (model, lan) = new.model;
    ConfigText::edit(text, |file| {
        let listed = file.nodes();
        let old_nodes = || Item::Value(listed.iter().collect());
        let is_open = |link: &&crate::Link| {
            let lists_cards =
                matches!(&link.medium, Medium::Ethernet { peers, .. } if !peers.is_empty());
            link.medium.interface() == Some(lan) && !link.direct && !lists_cards
        };
        // The loader lists the links without `nodes` first, in the file's order.
        let shared = file.tables("link").into_iter().filter(|it| !it.contains_key("nodes"));
        for (table, link) in shared.filter(|it| !it.contains_key("gpio")).zip(&old.links) {
            if link.witness.is_some() {
                continue;
            } else if !is_open(&link) {
                table.insert("nodes", old_nodes());
            } else if let Some(peers) = list(table, "peers") {
                peers.push(new.address);
            }
        }
        for (table, group) in file.tables("group").into_iter().zip(&old.groups) {
            let has_disk =
                group.resources.iter().any(|it| matches!(it.kind, ResourceSpec::Drbd(_)));
            match list(table, "prefer") {
                Some(prefer) if !has_disk && prefer.len() == old.nodes.len() => {
                    prefer.push(new.name)
                }
                None if has_disk => _ = table.insert("prefer", old_nodes()),
                _ => {}
            }
        }
        let mut cluster = file.tables("cluster").into_iter();
        cluster.find_map(|it| list(it, "nodes")).into_iter().for_each(|it| it.push(new.name));
        file.each_local(&mut |_, item, nodes| {
            let model =
                position_of(nodes, model).filter(|_| position_of(nodes, new.name).is_some());
            let Some((values, model)) = item.as_table_like_mut().zip(model) else { return };
            let value = key_of(values, nodes, model).and_then(|key| values.get(&key).cloned());
            values.insert(new.name, value.unwrap_or_default());
            item.as_inline_table_mut().map(InlineTable::fmt);
        });
        file.rename_ports(new.name, &[(lan.to_owned(), new.interface.to_owned())]);
        file.set_rule(Rule::Majority);
    })
}

/// The text without a node, its `addresses` in unicast links, and the links and fence devices that
/// only it needed. Two remaining voters get the rule `fencing` if both have a device.
pub fn remove_node(
    text: &str,
    old: &NodeConfig,
    (node, addresses): (usize, &[String]),
) -> Result<String, String> {
    let is_node = |it: &str| position_of(&old.nodes, it) == Some(node);
    let is_gone = |it: &str| is_node(it) || addresses.iter().any(|address| address == it);
    ConfigText::edit(text, |file| {
        file.each_local(&mut |_, item, _| {
            let Some(values) = item.as_table_like_mut() else { return };
            key_of(values, &old.nodes, node).and_then(|key| values.remove(&key));
            item.as_inline_table_mut().map(InlineTable::fmt);
        });
        let lists = [("cluster", "nodes"), ("group", "prefer"), ("fence", "nodes")];
        for (table, key) in lists.into_iter().chain([("link", "nodes"), ("link", "peers")]) {
            for names in file.tables(table).into_iter().filter_map(|it| list(it, key)) {
                names.retain(|it| !it.as_str().is_some_and(is_gone));
                names.fmt();
            }
        }
        let count = |table: &dyn TableLike| names(table, "nodes").map(|it| it.len());
        file.retain("link", &|it| count(it).is_none_or(|count| count > 1));
        file.retain("fence", &|it| {
            count(it) != Some(0) && !it.get("node").and_then(Item::as_str).is_some_and(is_node)
        });
        for link in file.tables("link") {
            (count(link) == Some(old.nodes.len() - 1)).then(|| link.remove("nodes"));
        }
        if old.voters().count() == 3 {
            let mut others = (0..old.nodes.len()).filter(|it| *it != node);
            let is_fenced = others.all(|it| old.devices_of(it).next().is_some());
            file.set_rule(if is_fenced { Rule::Fencing } else { Rule::AssumeDead });
        }
    })
}
