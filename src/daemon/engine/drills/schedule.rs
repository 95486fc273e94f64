//! The drills of `[drill]`. Each node tries the groups that it owns at that time.
use latido_api::report::Report;
use latido_api::{ControlRequest, Order};
use latido_config::DrillSchedule;
use latido_driver::state::EngineHandle;
use latido_platform::calendar::weekday_and_minute;
use std::time::SystemTime;

/// Orders a drill if one is due in this minute, and was not ordered yet. `last` is in minutes since
/// 1970. A drill that was missed is not made up for: it would come at a time that nobody chose.
pub(crate) fn start_if_due(
    schedule: Option<&DrillSchedule>,
    last: &mut u64,
    status: &Report,
    engine: &EngineHandle,
) {
    let now = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs();
    let is_due =
        |it: &&DrillSchedule| weekday_and_minute(now).is_some_and(|at| it.is_due(at.0, at.1));
    let Some(schedule) = schedule.filter(is_due) else { return };
    // The hour at the end of daylight saving time comes twice.
    if (now / 60).abs_diff(*last) == 60 || std::mem::replace(last, now / 60) == now / 60 {
        return;
    }
    let own = status.groups.iter().filter(|group| {
        // A peer whose clock is ahead may have sent its group here already.
        let is_own = group.owner.as_ref() == Some(&status.node) && group.health.drill.is_none();
        is_own && group.prefer.len() > 1 && schedule.includes(&group.name, &group.promotions)
    });
    let groups: Vec<String> = own.map(|group| group.name.clone()).collect();
    if groups.is_empty() {
        return;
    }
    let (by, allow) = (Some("[drill]".to_owned()), schedule.allow.clone());
    let request = ControlRequest { groups, by, allow, ..ControlRequest::of(Order::Drill) };
    if let Err(error) = engine.send(request) {
        log::warn!("cannot begin the scheduled drill: {error}");
    }
}
