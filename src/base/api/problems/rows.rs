//! The problems of one node, and their rows in a report.
use super::{ProblemEvidence, ProblemKind, ProblemSeverity, derive, full_sentence};
use crate::report::{NodeReport, Report};
pub use crate::report::{ProblemRow, ProblemState};
use latido_messages::{Message, MessageTable};

/// Seconds after the engine's start in which the peers have not said everything yet.
const PEERS_KNOWN_AFTER: u64 = 60;

/// A problem as one node sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeProblem {
    /// Its kind.
    pub kind: ProblemKind,
    /// What it is about. An unknown problem without a subject stands for all of its kind.
    pub subject: String,
    /// Whether it is there.
    pub state: ProblemState,
    /// The problem and its fix.
    pub message: Message,
}

impl ProblemRow {
    pub(super) fn of(problem: NodeProblem, messages: &mut MessageTable) -> ProblemRow {
        let NodeProblem { kind, subject, state, message } = problem;
        let (code, severity) = (kind.policy().code.into(), kind.policy().severity.word().into());
        ProblemRow { code, subject, state, severity, text: messages.add(&message) }
    }

    pub(super) fn problem(&self, messages: &MessageTable) -> NodeProblem {
        let problem =
            ProblemKind::of_code(&self.code).about(&self.subject, messages.get(&self.text));
        NodeProblem { state: self.state, ..problem }
    }
}

impl ProblemKind {
    /// A problem of this kind.
    pub fn about(self, subject: &str, message: Message) -> NodeProblem {
        NodeProblem { kind: self, subject: subject.to_owned(), state: ProblemState::Bad, message }
    }

    /// A problem of this kind for each message.
    pub fn each(
        self,
        subject: &str,
        messages: impl IntoIterator<Item = Message>,
    ) -> Vec<NodeProblem> {
        messages.into_iter().map(|message| self.about(subject, message)).collect()
    }

    /// Whether it leaves clients without service although the groups may seem to run.
    pub fn blocks_clients(self) -> bool {
        matches!(self, ProblemKind::AwaitingPeer | ProblemKind::GateConflict)
    }

    pub(super) fn unknown(self, subject: &str) -> NodeProblem {
        NodeProblem { state: ProblemState::Unknown, ..self.about(subject, Message::default()) }
    }

    fn is_unknown_in(self, report: &Report) -> bool {
        let is_unheard = |node: &NodeReport| {
            !node.me && (!node.is_heard() || node.config_differs && node.differences.is_empty())
        };
        match self.policy().evidence {
            ProblemEvidence::AtOnce => false,
            ProblemEvidence::Measured(seconds) => report.uptime_s < seconds.into(),
            ProblemEvidence::FromPeers => {
                report.uptime_s < PEERS_KNOWN_AFTER || report.nodes.iter().any(is_unheard)
            }
        }
    }
}

impl NodeProblem {
    /// Whether the status lists and counts it.
    pub fn is_listed(&self) -> bool {
        self.state == ProblemState::Bad && self.kind.policy().severity != ProblemSeverity::Notice
    }
}

/// All problems, by urgency. `measured` are those that only the engine knows.
fn with(report: &Report, measured: impl Iterator<Item = NodeProblem>) -> Vec<NodeProblem> {
    let mut all = derive(report);
    all.extend(measured.map(|it| NodeProblem { message: full_sentence(it.message), ..it }));
    let unknown = ProblemKind::ALL.iter().filter(|kind| kind.is_unknown_in(report));
    all.extend(unknown.map(|kind| kind.unknown("")));
    all.sort_by_key(|problem| problem.kind);
    all
}

/// Fills in a report's rows, and its lists of texts. `measured` are the problems that do not follow
/// from its other fields.
pub fn complete(report: &mut Report, measured: Vec<NodeProblem>) {
    for problem in measured.iter().filter(|it| it.kind.blocks_clients()) {
        report.blocking.push(report.messages.add(&problem.message));
    }
    let mut rows = Vec::new();
    for problem in with(report, measured.into_iter()) {
        report.problems.extend(problem.is_listed().then(|| problem.message.as_str().to_owned()));
        rows.push(ProblemRow::of(problem, &mut report.messages));
    }
    report.problem_rows = Some(rows);
}

/// A node's problems, most urgent first.
pub fn of_node(report: &Report) -> Vec<NodeProblem> {
    let Some(rows) = &report.problem_rows else { return with(report, std::iter::empty()) };
    rows.iter().map(|row| row.problem(&report.messages)).collect()
}
