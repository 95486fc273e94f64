//! The recipe in docs/samba.md, with Samba and the kernel's client.
use super::pair::Pair;
use super::recipe::{Page, Recipe};
use super::site::THIRD;

#[test]
fn a_client_keeps_its_login_its_file_and_its_writes() {
    let page = Page::read("docs/samba.md");
    let mut recipe = Recipe::follow(&page, &["/etc/samba/smb.conf"]);
    recipe.site.does(0, r"printf 'secret\nsecret\n' | smbpasswd -s -a ana");
    let login = r"printf 'username=ana\npassword=secret\n' >/etc/samba/files.credentials";
    let mount = page.commands("## On Linux clients").replace("/mnt", "/mnt/smb");
    recipe.site.does(THIRD, &format!("{login}; mkdir /mnt/smb; {mount}"));
    recipe.write("smb", "smb");
    recipe.site.does(THIRD, "ln -s smb /mnt/direct");
    recipe.write("direct", "direct");
    recipe.switchover_and_power_cut(|_, _| {});
}
