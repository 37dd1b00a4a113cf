//! The filters that applications send read as many rows in a large account as in a small one.

use conclave_cluster::state::{View, count_rows_read};
use conclave_ldap::{Scope, Search};

use super::{
    AMPLE_TIME, Company, Run, account, add_member, admit_everyone, admit_group, admit_role, assign_role,
    build_indexes, create_group, group, new_user, open_tree, user,
};
use crate::app::ldap::tree::Key;
use crate::domain::Action;
use crate::domain::ldap::posix;
use crate::domain::openid::options::SharedGroups;

const USER_CLASS: &str = "(|(objectclass=inetOrgPerson))";
const POSIX_USER: &str = "(objectclass=posixAccount)(uid=*)(&(uidNumber=*)(!(uidNumber=0)))";
const POSIX_GROUP: &str = "(objectClass=posixGroup)(cn=*)(&(gidNumber=*)(!(gidNumber=0)))";

/// Everybody is in group 0. Group 1 has Mara and four others, who also have the role.
fn fill_company(users: usize) -> Company {
    let mut company = Company::new();
    company.must(create_group(0, "Payroll"));
    company.must(create_group(1, "Support"));
    company.create_client("open", admit_everyone(), SharedGroups::All, true);
    company.create_client("payroll", admit_group(0), SharedGroups::All, true);
    company.create_client("support", admit_group(1), SharedGroups::All, true);
    company.create_client("staff", admit_role(), SharedGroups::All, true);

    company.must(Action::CreateUser(new_user(0, ["mara", "mara@x.test", "Mara", "Lind"])));
    for number in 1..users {
        let name = format!("user{number}");
        company.must(Action::CreateUser(new_user(number, [&name, &format!("{name}@x.test"), "Ute", &name])));
    }
    for number in 0..users {
        company.must(add_member(0, number));
    }
    for number in 0..5 {
        company.must(add_member(1, number));
        company.must(assign_role(number));
    }
    for number in 2..users / 4 {
        company.must(create_group(number, &format!("Team {number}")));
    }
    company
}

/// Each with the attributes that it asks for.
fn list_filters(rows: &View, client: &str) -> Vec<(String, &'static str)> {
    let base = open_tree(rows, client).base;
    let mara = format!("uid=mara,ou=people,{base}");
    let payroll = format!("cn=Payroll,ou=groups,{base}");
    let uid_number = posix::number_of(rows, account(), user(0).uuid()).unwrap().unwrap();
    let gid_number = posix::number_of(rows, account(), group(1).uuid()).unwrap().unwrap();

    vec![
        ("(|(uid=mara)(cn=mara)(mail=mara))".to_owned(), "*"),
        ("(|(uid=Mara Lind)(cn=Mara Lind)(sAMAccountName=Mara Lind))".to_owned(), "*"),
        ("(|(uid=ma*)(cn=ma*)(mail=ma*))".to_owned(), "*"),
        ("(|(sn=lind)(givenName=lind)(displayName=lind))".to_owned(), "*"),
        ("(&(cn=Payroll)(member=*)(memberUid=*))".to_owned(), "cn"),
        // Nextcloud
        (format!("(&{USER_CLASS}(|(uid=mara)(|(mailPrimaryAddress=mara)(mail=mara))))"), "*"),
        (format!("(&{USER_CLASS}(entryUUID={}))", user(0)), "1.1"),
        (format!("(&{USER_CLASS}(displayname=*)(displayname=ma*))"), "*"),
        (format!("(&{USER_CLASS}(displayname=*)(&(|(givenName=ma*)(sn=ma*))(|(givenName=li*)(sn=li*))))"), "*"),
        (format!("(&{USER_CLASS}(displayname=ma*)(memberof={payroll}))"), "*"),
        ("(&(|(objectclass=groupOfNames))(cn=pay*))".to_owned(), "cn"),
        (format!("(&(|(objectclass=groupOfNames))(member={mara}))"), "cn"),
        // GitLab
        ("(uid=mara)".to_owned(), "*"),
        ("(|(mail=mara@x.test)(email=mara@x.test)(userPrincipalName=mara@x.test))".to_owned(), "*"),
        (format!("(&(uid=mara)(memberOf={payroll}))"), "*"),
        ("(cn=Support)".to_owned(), "*"),
        ("(cn=sup*)".to_owned(), "cn"),
        // Jenkins
        (
            "(&(cn=Payroll)(|(objectclass=groupOfNames)(objectclass=groupOfUniqueNames)(objectclass=posixGroup)))"
                .to_owned(),
            "cn",
        ),
        (format!("(|(member={mara})(uniqueMember={mara})(memberUid=mara))"), "cn"),
        // SSSD
        (format!("(&(uid=mara){POSIX_USER})"), "*"),
        (format!("(&(uidNumber={uid_number}){POSIX_USER})"), "*"),
        (format!("(&(|(krbPrincipalName=mara@x.test)(mail=mara@x.test)){POSIX_USER})"), "*"),
        (format!("(&(cn=Support){POSIX_GROUP})"), "*"),
        (format!("(&(gidNumber={gid_number}){POSIX_GROUP})"), "*"),
        (format!("(&(memberuid=mara){POSIX_GROUP})"), "cn"),
        (format!("(&(member={mara})(objectClass=posixGroup)(cn=*))"), "cn"),
    ]
}

/// The rows that each search reads, with its description. Each must find something.
fn count_rows(users: usize) -> Vec<(String, usize)> {
    let mut company = fill_company(users);
    let published = build_indexes(company.state.view());
    // The search must catch up with this.
    company.must(Action::CreateUser(new_user(users, ["max", "", "", ""])));
    let rows = company.state.view();

    let mut searches = Vec::new();
    for client in ["open", "payroll"] {
        searches.extend(
            list_filters(&rows, client).into_iter().map(|(filter, asked)| (client, filter, asked, 0)),
        );
        searches.push((client, "(uid=user*)".to_owned(), "1.1", 25));
    }
    for client in ["support", "staff"] {
        searches.push((client, USER_CLASS.to_owned(), "1.1", 0));
        searches.push((client, "(uid=user*)".to_owned(), "1.1", 0));
    }

    let count = |(client, filter, asked, size_limit): (&str, String, &str, u32)| {
        let open_tree = &|| open_tree(&rows, client);
        let run =
            Run { published: Some(published.clone()), open_tree, page_size: None, step_time: AMPLE_TIME };
        let search =
            Search { size_limit, ..Search::new("", Scope::Subtree, filter.parse().unwrap(), &[asked]) };
        let read =
            count_rows_read(|| assert!(!run.search(Key::Base, &search).is_empty(), "{client} {filter}"));
        (format!("{client} {filter}"), read)
    };
    searches.into_iter().map(count).collect()
}

#[test]
fn the_filters_of_applications_read_no_more_rows_in_a_larger_account() {
    for ((search, small), (_, large)) in count_rows(200).into_iter().zip(count_rows(600)) {
        assert!(large <= small + small / 10, "{search}: {small} rows, then {large}");
    }
}

#[test]
fn a_large_group_is_sent_whole_from_several_steps() {
    let rows = fill_company(200).state.view();
    let open_tree = &|| open_tree(&rows, "open");
    let search = Search::new("", Scope::Subtree, "(cn=Payroll)".parse().unwrap(), &["member"]);

    let [paused, whole] = [std::time::Duration::ZERO, AMPLE_TIME].map(|step_time| {
        Run { published: None, open_tree, page_size: None, step_time }.search(Key::Base, &search)
    });

    assert_eq!(paused, whole);
    assert_eq!(whole.windows(4).filter(|bytes| *bytes == b"uid=").count(), 200);
}
