//! Old names in `cli` and `linktest`, which are modules of this crate and re-export them.

pub(crate) mod cli {

    renamed! {
        Where = crate::cli::DaemonArgs;
    }
}

pub(crate) mod cli_check {

    renamed! {
        Args = crate::cli::check::CheckArgs;
        Outcome = crate::cli::check::ConfigCheck;
    }
}

pub(crate) mod cli_demo {

    renamed! {
        Args = crate::cli::demo::DemoArgs;
    }
}

pub(crate) mod cli_keygen {

    renamed! {
        Args = crate::cli::keygen::KeygenArgs;
    }
}

pub(crate) mod cli_migrate {

    renamed! {
        Args = crate::cli::migrate::MigrateArgs;
    }
}

pub(crate) mod linktest {

    pub use crate::linktest::LinkFault as Fault;

    renamed! {
        Plan = crate::linktest::LinkTestPlan;
        Verdict = crate::linktest::LinkVerdict;
    }
}
