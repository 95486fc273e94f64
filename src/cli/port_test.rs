//! The options and output of `latido port-test`.
use latido_config::{ServicePort, Transport};
use latido_deploy::port_test::{exchange, list};
use latido_inspect::doctor::{Certainty, opening_command};
use std::net::IpAddr;
use std::process::ExitCode;

#[derive(clap::Subcommand)]
pub(super) enum PortTestCommand {
    /// Read a `latido.toml` from standard input, and print the ports of its checks as JSON.
    List { node: String },
    /// Print the command that opens a port, if this machine's firewall drops it for every sender.
    Rule {
        #[arg(value_parser = transport)]
        transport: Transport,
        port: u16,
        /// The port is known to be blocked: print the most likely command in any case.
        #[arg(long)]
        blocked: bool,
        address: IpAddr,
        interface: Option<String>,
    },
    /// Send packets to one machine and listen for those of another. Print `arrived PORT` for each
    /// port on which they pass this firewall, and `connected PORT` for each that answers.
    Exchange {
        own: IpAddr,
        from: IpAddr,
        to: IpAddr,
        #[arg(value_parser = port)]
        ports: Vec<ServicePort>,
    },
}

fn transport(word: &str) -> Result<Transport, &'static str> {
    [Transport::Tcp, Transport::Udp].into_iter().find(|it| it.word() == word).ok_or("tcp or udp")
}

fn port(word: &str) -> Result<ServicePort, &'static str> {
    let (number, protocol) = word.split_once('/').ok_or("expected a port such as 80/tcp")?;
    let number = number.parse().map_err(|_| "not a port number")?;
    Ok(ServicePort { transport: transport(protocol)?, number })
}

pub(super) fn run(command: &PortTestCommand) -> ExitCode {
    let lines = match command {
        PortTestCommand::List { node } => list(node),
        PortTestCommand::Rule { transport, port, blocked, address, interface } => {
            let port = ServicePort { transport: *transport, number: *port };
            let certainty = if *blocked { Certainty::Observed } else { Certainty::ByRules };
            Ok(Vec::from_iter(opening_command(port, (*address, interface.as_deref()), certainty)))
        }
        PortTestCommand::Exchange { own, from, to, ports } => exchange(*own, (*from, *to), ports),
    };
    let text = lines.map(|lines| lines.join("\n"));
    match text {
        Ok(text) if super::show(&format!("{text}\n")) => ExitCode::SUCCESS,
        Ok(_) => ExitCode::FAILURE,
        Err(error) => {
            super::complain(format_args!("cannot test the ports: {error}"));
            ExitCode::FAILURE
        }
    }
}
