//! The address that connections of this machine come from: Heartbeat's IPsrcaddr.
//!
//! The default route gets another preferred source; where it leads stays. With the address the
//! kernel removes the IPv4 routes that prefer it, also when the lease ends or Latido is killed. So
//! the route as it was stays behind ours, with a metric that nothing else has: it takes over at
//! once, and a stop knows what to put back.
use super::events::kernel_error;
use super::native::{NativeResult, NativeState};
use latido_messages::{Message, msg};
use latido_platform::netlink::{NetlinkSocket, TableRoute};
use rustix::io::Errno;
use std::net::IpAddr;

/// So much is added to the metric of the route that stays behind.
const BEHIND: u32 = 1 << 30;

/// The default routes of the main table.
struct DefaultRoutes {
    /// What is used now.
    best: Option<TableRoute>,
    /// What was used before the start, with its old metric.
    former: Option<TableRoute>,
}

impl DefaultRoutes {
    fn read(socket: &mut NetlinkSocket, address: IpAddr) -> Result<DefaultRoutes, Message> {
        let routes = socket.routes(address.is_ipv4()).map_err(kernel_error)?;
        let is_default =
            |route: &TableRoute| route.to().1 == 0 && route.table() == TableRoute::MAIN;
        let (behind, before): (Vec<TableRoute>, Vec<TableRoute>) =
            routes.into_iter().filter(is_default).partition(|route| route.metric() >= BEHIND);
        let former = behind.into_iter().next().map(|mut route| {
            route.set_metric(route.metric() - BEHIND);
            route
        });
        Ok(DefaultRoutes { best: before.into_iter().min_by_key(TableRoute::metric), former })
    }

    fn has(&self, address: IpAddr) -> bool {
        self.best.as_ref().is_some_and(|best| best.source() == Some(address))
    }

    /// The default route as it is to be after the stop, if that is to be changed.
    fn to_put_back(&self, address: IpAddr) -> Option<TableRoute> {
        let Some(best) = &self.best else {
            // It has gone with its address.
            return self.former.clone();
        };
        // With its address an IPv6 route loses only the source.
        let lost = address.is_ipv6() && best.source().is_none() && self.former.is_some();
        // It may lead elsewhere by now: no more than the source is put back.
        let mut back = best.clone();
        back.set_source(self.former.as_ref().and_then(TableRoute::source));
        (lost || self.has(address)).then_some(back)
    }
}

/// The route as it stays behind.
fn behind(former: &TableRoute) -> TableRoute {
    let mut route = former.clone();
    route.set_metric(former.metric().saturating_add(BEHIND));
    route
}

pub(super) fn start(it: IpAddr) -> NativeResult {
    let mut socket = NetlinkSocket::open().map_err(|error| Message::from(&error))?;
    let defaults = DefaultRoutes::read(&mut socket, it)?;
    if defaults.has(it) && defaults.former.is_some() {
        println!("the default route comes from {it} already");
        return Ok(());
    }
    let Some(best) = defaults.best.or(defaults.former.clone()) else {
        let family = if it.is_ipv4() { "IPv4" } else { "IPv6" };
        return Err(msg!(source_no_route, family, address = it));
    };
    let mut former = best.clone();
    if former.source() == Some(it) {
        former.set_source(None);
    }
    socket.replace_route(&behind(&former)).map_err(kernel_error)?;
    let mut ours = best;
    ours.set_source(Some(it));
    if let Err(error) = socket.replace_route(&ours) {
        // One of a former start may be the only one: a stop puts it back.
        if defaults.former.is_none() {
            socket.delete_route(&behind(&former)).map_err(kernel_error)?;
        }
        return Err(match error.errno() {
            Errno::INVAL => msg!(
                source_not_local,
                address = it,
                entry = format!("{{ address = \"{it}\" }}"),
                error = kernel_error(error)
            ),
            _ => kernel_error(error),
        });
    }
    // A former start has left it, and another program has changed the metric since.
    if let Some(old) = defaults.former.filter(|old| old.metric() != former.metric()) {
        socket.delete_route(&behind(&old)).map_err(kernel_error)?;
    }
    println!("the default route comes from {it}");
    Ok(())
}

pub(super) fn stop(it: IpAddr) -> NativeResult {
    let mut socket = NetlinkSocket::open().map_err(|error| Message::from(&error))?;
    let defaults = DefaultRoutes::read(&mut socket, it)?;
    if let Some(mut back) = defaults.to_put_back(it) {
        if let Err(error) = socket.replace_route(&back) {
            if back.source().is_none() {
                return Err(kernel_error(error));
            }
            // The old source has gone meanwhile: the kernel chooses one.
            back.set_source(None);
            socket.replace_route(&back).map_err(kernel_error)?;
        }
        println!("the default route is as it was");
    }
    if let Some(former) = &defaults.former {
        socket.delete_route(&behind(former)).map_err(kernel_error)?;
    }
    Ok(())
}

pub(super) fn status(it: IpAddr) -> Result<NativeState, Message> {
    let mut socket = NetlinkSocket::open().map_err(|error| Message::from(&error))?;
    let defaults = DefaultRoutes::read(&mut socket, it)?;
    match (defaults.has(it), defaults.former) {
        (true, _) => Ok(NativeState::Running),
        (false, None) => Ok(NativeState::Stopped),
        (false, Some(_)) => Err(msg!(source_lost, address = it)),
    }
}
