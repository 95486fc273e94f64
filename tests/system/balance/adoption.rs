//! A converted `virtual_server`, and the adoption of the table that keepalived leaves behind.
//! User-mode Linux has no systemd here, so the test performs the steps of `latido adopt` itself.
use super::client::assert_alive;
use super::site::{Cluster, WEB, eventually, lan_servers};
use crate::world::{NODES, uml};
use latido_core::id::GroupSet;
use latido_node::run_dir::Adoption;

const CONF: &str = "vrrp_instance web {
  interface eth0
  virtual_router_id 1
  advert_int 3
  @pi priority 150
  virtual_ipaddress {\n 192.168.0.20/24\n }
}
virtual_server 192.168.0.20 80 {
  lb_algo rr
  lb_kind DR
  protocol TCP
  delay_loop 1
  real_server 192.168.0.31 80 {\n TCP_CHECK {\n }\n }
  real_server 192.168.0.32 80 {\n TCP_CHECK {\n }\n }
}
";

#[test]
fn connections_survive_and_a_failed_server_stays_out() {
    uml::inside(&[], || {
        let site = Cluster::new(lan_servers());
        for server in ["web1", "web2"] {
            site.sh(server, "latido balance real-server 192.168.0.20 --temporary");
        }
        site.start_nginx("web1");
        for node in NODES {
            site.configure(node, "");
            site.write(node, "conf", CONF);
            let script = format!(
                "cd {}; latido migrate --keepalived pi=conf --keepalived laptop=conf >latido.toml
                 sed -i s,/etc/latido/keys,keys, latido.toml
                 ipvsadm -A -t {WEB} -s rr; ipvsadm -a -t {WEB} -r 192.168.0.31 -g
                 mkdir -p state; touch state/awaiting-peer",
                site.node(node).dir().display()
            );
            site.sh(node, &script);
        }
        site.sh("pi", "ip address add 192.168.0.20/24 dev eth0");
        let open = site.open(WEB, 4);
        let answers = site.under_load(WEB, || {
            for (node, owned) in [("laptop", GroupSet(0)), ("pi", GroupSet(1))] {
                let adoption = Adoption { owned, ..Adoption::default() };
                adoption.offer(&site.node(node).runtime_dir()).expect("offered");
                site.start(node);
            }
            site.runs_on("pi");
            site.peer_is("laptop", "pi", "alive");
            site.states_are("pi", &["up", "down"]);
        });
        assert!(answers.iter().all(|name| name == "web1"), "{answers:?}");
        assert_alive(&open);
        eventually("the rules on the standby", 0, || site.table("laptop").len());
        site.start_nginx("web2");
        site.weights_are("pi", &["192.168.0.31=1", "192.168.0.32=1"]);
        assert_eq!(site.requests(WEB, 6), "web1=3 web2=3");
    });
}
