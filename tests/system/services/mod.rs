//! Tests in which real servers are monitored, restarted and moved when they fail. They run in
//! network namespaces and need root.
mod failures;
mod lease;
mod many;
mod scene;
mod scripts;
mod standby;
