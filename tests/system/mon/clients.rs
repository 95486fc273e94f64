//! Debian's mon clients against a pair.
use super::scene::{ADDRESS, Cluster, OPEN};

/// The password `secret` in two crypt(3) formats.
const USERS: &str = "ana:abNANd1rDfiNc\nluis: $6$salt$egUxKNxDs8kPfh8iPMNcosMhb2eWah6d3R44JDm5Rj/j/XWR5E33QPd0YmHXoDHOIDR6kL5D3JcQcz0O8FHE00\n";
const AUTH: &str = "list: all\nservertime: all\nack: AUTH_ANY\ntest: AUTH_ANY\nset: ana\nget: ana\n\
    disable: AUTH_ANY, !luis\nenable: ana\nreset: ana\nstop: ana\nstart: ana\n";
const MON_CF: &str = "authtype = userfile\nuserfile = {shared}/users\ndtlogging = yes\nlogdir = {shared}\n\
    historicfile = history\n\nhostgroup servers www mail\n\nview some servers\n\n\
    alias shop\nWhat customers use\nservice Orders\nwatch servers service http items www\n\n\
    watch servers\nservice http\ndescription The \"shop\"\ninterval 1s\nmonitor file.monitor\n\
    period day: hr {0-23}\nalertevery 1h\nalert note.alert note\nupalert note.alert note\n\
    service imap\ninterval 1s\nmonitor file.monitor\ndepend SELF:http\n\n\
    watch printer\nservice lpd\ninterval 1s\nmonitor file.monitor\n";

fn site(auth_cf: &str) -> Cluster {
    let site = Cluster::new(MON_CF, auth_cf, "");
    site.setup.write("users", USERS);
    site.setup.write("http", "www\nno <b>answer</b>\n");
    site.start();
    site.wait_alert("failure http www @pi");
    site.until_service("laptop", "lpd", |it| it["state"] == "well");
    site
}

fn has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "no `{part}` in:\n{text}");
    }
}

#[test]
fn moncmd_works_within_the_limits_of_auth_cf() {
    let site = site(AUTH);
    let anybody = |words: &str| site.as_client(&format!("moncmd -s {ADDRESS} {words}"));
    let login = |user: &str, password: &str, command: &str| {
        // moncmd discards the line after the password.
        let input = format!("PASS={password}\\n\\n{command}\\n");
        site.as_client(&format!("printf '{input}' | moncmd -a -l {user} -s 10.77.0.2"))
    };
    let ana = |command: &str| login("ana", "secret", command);
    assert_eq!(site.list("laptop")["cross_views"][0]["services"][0]["failed"][0], "www (http)");
    has(&anybody("version"), &["version 9745"]);
    has(
        &anybody("list failures"),
        &["group=servers service=http opstatus=0", "last_summary=www", "alerts_sent=1"],
    );
    has(&anybody("list group servers"), &["hostgroup servers www mail"]);
    has(&anybody("list deps"), &["cmp servers imap servers:http"]);
    has(&anybody("list aliases"), &["alias shop\nWhat customers use\n"]);
    has(&anybody("list alerthist"), &[r"alert\20servers\20http\20"]);
    has(&anybody("disable watch servers"), &["520"]);
    has(&login("ana", "guess", "disable watch servers"), &["Could not authenticate"]);
    has(&login("luis", "secret", "disable watch servers"), &["520"]);
    has(&login("luis", "secret", "ack servers http on my way"), &["220 ack completed"]);
    site.until_service("pi", "http", |it| it["acknowledged"] == "luis: on my way");
    has(
        &ana("disable host mail\\ndisable service printer lpd\\nlist disabled"),
        &["group servers: mail", "watch printer service lpd"],
    );
    has(&ana("set servers http monitor /bin/evil"), &["520"]);
    has(&ana("get servers http interval"), &["servers http interval='1'"]);
    has(&ana("test alert servers http 1 day"), &["220 test alert completed"]);
    site.wait_alert("test http test @laptop");
    has(
        &ana("test config\\nreset\\nstop\\nlist state\\nstart"),
        &["no errors found", "220 reset PID", "scheduler stopped"],
    );
    site.setup.remove("http");
    site.wait_alert("up http www @pi");
    site.wait("mon's own files", || {
        let (history, downtimes) = (site.setup.read("history"), site.setup.read("downtime.log"));
        (history.contains("upalert servers http") && downtimes.ends_with(" 1 www\n")).then_some(())
    });
    has(&anybody("list dtlog"), &[" servers http "]);
    has(&site.latido_ok("laptop", &["events", "--all"]), &["ana: monitor disable host mail"]);
}

#[test]
fn monshow_and_mon_cgi_work() {
    let site = site(OPEN);
    let text = site.as_client(&format!("monshow --full --server {ADDRESS}"));
    let row =
        |name: &str| text.lines().find(|line| line.contains(name)).unwrap_or_default().to_owned();
    has(&row("http"), &["servers", "FAIL", "www"]);
    assert!(row("lpd").contains("printer") && !row("lpd").contains("FAIL"), "{text}");
    has(
        &site.as_client(&format!("monshow --detail servers,http --server {ADDRESS}")),
        &["no <b>answer</b>", "The \"shop\""],
    );

    // mon.cgi queries the local machine. Its forms call two functions that CGI.pm has renamed.
    let cgi = |query: &str| {
        let variables = format!(
            "REQUEST_METHOD=GET QUERY_STRING='{query}' SERVER_NAME=pi SCRIPT_NAME=/mon.cgi"
        );
        let script = r#"*CGI::startform = \&CGI::start_form; *CGI::endform = \&CGI::end_form;
            do "/usr/lib/cgi-bin/mon.cgi"; die $@ if $@"#;
        site.shell("pi", &format!("{variables} perl -T -MCGI -e '{script}' 2>&1"))
    };
    has(&cgi("command=query_opstatus"), &["servers", "http", "www", "lpd", "running"]);
    has(&cgi("command=svc_details&args=servers,http"), &["answer", "file.monitor"]);
    has(&cgi("command=list_alerthist"), &["note.alert", "www"]);
    cgi("command=mon_disable&args=watch,printer");
    site.until("laptop", "a disabled watch", |all| all["watches"][1]["disabled"] == "127.0.0.1");
    has(&cgi("command=list_disabled"), &["printer"]);
    cgi("command=mon_ack&args=servers,http&ackcomment=it+is+known");
    site.until_service("laptop", "http", |it| {
        it["acknowledged"].as_str().is_some_and(|it| it.ends_with("it is known"))
    });
}

/// Minotaur does not run on a current Perl, so this repeats its calls to mon's library.
#[test]
fn minotaur_queries_are_answered() {
    let site = site(AUTH);
    let script = r#"use Mon::Client;
        $c = Mon::Client->new(host => $ARGV[0], username => "ana", password => "secret");
        $c->prot("0.38");
        sub done { die $c->error if $c->error }
        for (["connect"], ["login"], ["servertime"], ["test", "monitor", "servers", "http"],
            ["disable_host", "mail"], ["disable_service", "printer", "lpd"]) {
            ($method, @words) = @$_; $c->$method(@words); done;
        }
        %off = $c->list_disabled; %all = $c->list_opstatus; %alias = $c->list_aliases; done;
        print "off: @{[%{$off{hosts}{servers}}, %{$off{services}{printer}}]}\n";
        print "status: @{$all{servers}{http}}{qw(opstatus last_summary)}\n";
        print "members: @{[$c->list_group(q(servers))]}\n";
        print "past: @$_{qw(type watch service summary)}\n" for $c->list_alerthist;
        print "alias: @{[keys %{$alias{shop}{service}}]}\n";"#;
    let text = site.as_client(&format!("perl -e '{script}' {ADDRESS}"));
    let expected = "off: mail 1 lpd 1\nstatus: 0 www\nmembers: www *mail\n\
                    past: alert servers http www\nalias: Orders\n";
    assert_eq!(text, expected);
}
