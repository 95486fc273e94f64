//! A three-member cluster of Debian's etcd, with TLS.
use super::{Cluster, wan_address};
use crate::world::SOON;
use latido_lab::Exit;
use serde_json::Value;
use std::fs;

pub(super) const MEMBERS: [&str; 3] = ["e1", "e2", "e3"];

/// How candidates authenticate.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum EtcdAccess {
    Password,
    /// A password, for tokens that expire after three seconds even if they are in use.
    ExpiringToken,
    Certificate,
}

pub(super) struct Etcd<'a> {
    chain: &'a Cluster,
    access: EtcdAccess,
    dir: String,
}

fn client_url(member: &str) -> String {
    format!("https://{}:2379", wan_address(member))
}

impl Etcd<'_> {
    pub(super) fn new(chain: &Cluster, access: EtcdAccess) -> Etcd<'_> {
        let etcd = Etcd { chain, access, dir: chain.lab.dir().display().to_string() };
        let made = rcgen::generate_simple_self_signed(MEMBERS.map(wan_address)).unwrap();
        fs::write(chain.lab.dir().join("etcd.crt"), made.cert.pem()).unwrap();
        fs::write(chain.lab.dir().join("etcd.key"), made.signing_key.serialize_pem()).unwrap();
        etcd.set_password("s3\"cret");
        MEMBERS.iter().for_each(|member| etcd.start(member));
        etcd.leader();
        if access != EtcdAccess::Certificate {
            for command in [
                "user add root:root",
                "user add 'latido:s3\"cret'",
                "role add latido",
                "role grant-permission latido --prefix readwrite /latido/seats/",
                "user grant-role latido latido",
                "auth enable",
            ] {
                chain.sh("e1", &etcd.etcdctl("e1", command));
            }
        }
        etcd
    }

    /// Writes the candidates' password file.
    pub(super) fn set_password(&self, password: &str) {
        fs::write(format!("{}/password", self.dir), format!("{password}\n")).unwrap();
    }

    /// The `[etcd]` table, with member `first` as the first endpoint.
    pub(super) fn table(&self, first: &str) -> String {
        let mut members = MEMBERS;
        members.sort_by_key(|member| *member != first);
        self.table_of(&members)
    }

    /// The table `[etcd]` with these endpoints.
    pub(super) fn table_of(&self, members: &[&str]) -> String {
        let dir = &self.dir;
        let access = match self.access {
            EtcdAccess::Password | EtcdAccess::ExpiringToken => {
                format!("user = 'latido'\npassword_file = '{dir}/password'")
            }
            EtcdAccess::Certificate => {
                format!("certificate = '{dir}/etcd.crt'\nkey = '{dir}/etcd.key'")
            }
        };
        let urls = Vec::from_iter(members.iter().copied().map(client_url));
        format!("[etcd]\nseat = 'shops'\nendpoints = {urls:?}\nca = '{dir}/etcd.crt'\n{access}\n")
    }

    fn etcdctl(&self, member: &str, command: &str) -> String {
        format!(
            "cd {} && etcdctl --endpoints {} --cacert etcd.crt --cert etcd.crt --key etcd.key \
             --user root:root --dial-timeout 10s --command-timeout 15s {command}",
            self.dir,
            client_url(member)
        )
    }

    /// The options that `etcd` and `etcdctl snapshot restore` share.
    fn identity(member: &str) -> String {
        let peer = |member| format!("http://{}:2380", wan_address(member));
        format!(
            "--name {member} --data-dir {member}.etcd --initial-advertise-peer-urls {} \
             --initial-cluster {}",
            peer(member),
            MEMBERS.map(|member| format!("{member}={}", peer(member))).join(",")
        )
    }

    pub(super) fn start(&self, member: &str) {
        let (machine, url) = (self.chain.node(member), client_url(member));
        if !machine.is_on() {
            machine.power_on().unwrap();
        }
        let access = match self.access {
            EtcdAccess::Password => "",
            EtcdAccess::ExpiringToken => {
                "--bcrypt-cost 4 --auth-token jwt,priv-key=etcd.key,sign-method=HS256,ttl=3s"
            }
            EtcdAccess::Certificate => "--client-cert-auth --trusted-ca-file etcd.crt",
        };
        let script = format!(
            "cd {} && ETCD_UNSUPPORTED_ARCH=arm64 exec etcd {} --listen-peer-urls \
             http://0.0.0.0:2380 --listen-client-urls {url} --advertise-client-urls {url} \
             --cert-file etcd.crt --key-file etcd.key {access}",
            self.dir,
            Etcd::identity(member)
        );
        machine.spawn("etcd", ["/bin/sh", "-c", &script]).unwrap();
    }

    /// The JSON that `etcdctl` prints, if it succeeds.
    fn query(&self, member: &str, command: &str) -> Option<Value> {
        let script = self.etcdctl(member, &format!("{command} -w json 2>/dev/null"));
        match self.chain.node(member).run(["/bin/sh", "-c", &script], SOON) {
            Ok((Exit::Code(0), text)) => serde_json::from_str(&text).ok(),
            _ => None,
        }
    }

    pub(super) fn leader(&self) -> &'static str {
        let leads = |member: &&str| {
            let status = self.query(member, "endpoint status").map(|it| it[0]["Status"].clone());
            status.is_some_and(|status| status["leader"] == status["header"]["member_id"])
        };
        self.chain.eventually("a leader of etcd", || MEMBERS.into_iter().find(leads))
    }

    /// Waits until the seat has been written `count` more times.
    pub(super) fn wait_for_writes(&self, count: u64) {
        let leader = self.leader();
        let writes =
            || self.query(leader, "get /latido/seats/shops")?["kvs"][0]["version"].as_u64();
        let before = self.chain.eventually("the seat", writes);
        self.chain.eventually("renewals", || writes().filter(|now| *now >= before + count));
    }

    pub(super) fn save(&self, snapshot: &str) {
        self.chain.sh("e1", &self.etcdctl("e1", &format!("snapshot save {snapshot}")));
    }

    pub(super) fn restore(&self, snapshot: &str) {
        for member in MEMBERS {
            self.chain.cut_power(member);
            fs::remove_dir_all(format!("{}/{member}.etcd", self.dir)).unwrap();
            let restore = format!("snapshot restore {snapshot} {}", Etcd::identity(member));
            self.chain.sh("crowd", &self.etcdctl(member, &restore));
        }
        MEMBERS.iter().for_each(|member| self.start(member));
    }
}
