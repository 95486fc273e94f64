//! The released items of `latido-lab`.
pub use latido_lab::{CLIENT, CROSSOVER, Exit, LAN, Lab, Node, Pair, Probe, Switch, subcommand};

renamed! {
    Client = latido_lab::LabClient;
    Error = latido_lab::LabError;
    Plan = latido_lab::LabPlan;
    Question = latido_lab::ClientPlan;
    Result<T> = latido_lab::LabResult<T>;
}

pub mod cable {
    pub use latido_lab::cable::NullModem;

    pub use latido_lab::cable::CableEnd as End;
}

pub mod client {
    pub use latido_lab::client::Probe;

    renamed! {
        Client = latido_lab::client::LabClient;
        Question = latido_lab::client::ClientPlan;
    }
}

pub mod control {}

pub mod error {

    renamed! {
        Error = latido_lab::error::LabError;
        Result<T> = latido_lab::error::LabResult<T>;
    }
}

pub mod heartbeat {
    pub use latido_lab::heartbeat::directories;

    renamed! {
        Copy = latido_lab::heartbeat::HeartbeatFiles;
    }
}

pub mod impostor {
    pub use latido_lab::impostor::Impostor;
}

pub mod init {
    pub use latido_lab::init::main;
}

pub mod namespace {
    pub use latido_lab::namespace::Namespace;
}

pub mod node {
    pub use latido_lab::node::{Exit, Node};
}

pub mod outlet {
    pub use latido_lab::outlet::{OutletAnswer, Outlets, main};

    renamed! {
        Answer = latido_lab::outlet::OutletAnswer;
    }
}

pub mod ownership {
    pub use latido_lab::ownership::{Holding, Ownership};

    renamed! {
        Held = latido_lab::ownership::HoldingStats;
    }
}

pub mod pair {
    pub use latido_lab::pair::{Expect, GROUP, Pair, write_keys};

    pub use latido_lab::pair::PairLink as Link;

    renamed! {
        Settings = latido_lab::pair::PairSettings;
        Step = latido_lab::pair::StepResult;
    }
}

pub mod permission {
    pub use latido_lab::permission::acquire;
}

pub mod plan {
    pub use latido_lab::plan::{CLIENT, CROSSOVER, Cable, LAN, Machine, Network, Switch, Trunk};

    renamed! {
        Plan = latido_lab::plan::LabPlan;
        Port = latido_lab::plan::MachinePort;
    }
}

pub mod process {
    pub use latido_lab::process::{Usage, descendants, usage};

    renamed! {
        Process = latido_lab::process::NodeProcess;
    }
}

pub mod record {
    pub use latido_lab::record::{AnsweredRequest, Missed};

    renamed! {
        Answer = latido_lab::record::AnsweredRequest;
        Record = latido_lab::record::ClientLog;
    }
}

pub mod relay {

    renamed! {
        Fate = latido_lab::relay::Impairment;
        Recorded = latido_lab::relay::CapturedFrame;
        Relay = latido_lab::relay::RelaySwitch;
    }
}

pub mod serve {
    pub use latido_lab::serve::main;
}

pub mod trunk {
    pub use latido_lab::trunk::SwitchCable;

    pub use latido_lab::trunk::{CableDirection as Way, SwitchCable as Wire};
}

pub mod wait {
    pub use latido_lab::wait::{interrupt, is_interrupted, never, pass, until};
}
