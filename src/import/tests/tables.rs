//! Tables as people and databases save them.

use super::*;

#[test]
fn separators_quotes_and_headings_are_recognized() {
    for file in [
        "email,first_name,last_name,groups\nm@x.io,Mara,Lind,\"A,B\"",
        "sep=:\nE-Mail:Vorname:Name:Gruppen\nm@x.io:Mara:Lind:A|B\n",
        "Courriel;Prénom;Nom;Équipes\n m@x.io\u{a0};Mara;Lind;A, B\n",
        "Correo electrónico\tNombre\tApellidos\tGrupos\nm@x.io\tMara\tLind\tA;B\n",
        "Nome|Cognome|Indirizzo e-mail|Gruppo|Gruppi\nMara|Lind|mailto:m@x.io|A|B\n",
        "E-mailadres (required), Naam, Groep(s)\nMara <m@x.io>, \"Lind, Mara\" , \"A\nB\"\n",
        "[Staff], 2026\nEmail:,ask HR\n\n,,\nEMAIL,NAME,TEAMS\nm@x.io,Mara Lind,\"{A,B}\"\nEmail,Name,Teams\n",
        " email  | name      | groups\n--------+-----------+-------\n m@x.io | Mara Lind | A;B\n",
        "Contact,Name,Groups\nm@x.io,Mara Lind,A;B\n",
    ] {
        assert_eq!(lines(file), ["m@x.io (Mara/Lind) +A +B"], "{file}");
    }
    assert_eq!(lines("a@x.io\nb@x.io\n"), ["a@x.io", "b@x.io"]);
    assert_eq!(
        lines("email,first name\na@x.io,\"Bob\" B\nb@x.io,\"C \\\"D\\\"\"\n"),
        ["a@x.io (\"Bob\" B/)", "b@x.io (C \"D\"/)"]
    );
    assert_eq!(lines("username,roles\n'=a,'+b;'@c\n"), ["=a *+b *@c"]);
}

#[test]
fn no_row_is_dropped_silently() {
    let read = read_all(&[
        "a@x.io,yes\nemail,active,note\nb@x.io,x,\"two\nlines\"\nc@x.io,,\nd@x.io,maybe,\ne@x.io,no,a,b\nf@x.io,sí\n",
    ]);
    let expected = [
        "warn row_above_header a@x.io",
        "b@x.io",
        "warn status_unknown c@x.io",
        "c@x.io disabled",
        "skip value_invalid d@x.io",
        "skip row_malformed e@x.io",
        "f@x.io",
    ];
    assert_eq!(read.lines(), expected);
    assert_eq!(read.problems().iter().map(|problem| problem.position.line).collect::<Vec<_>>(), [1, 5, 6, 7]);
    assert_eq!(
        read.problems()[2].detail,
        "The cell in column B (\"active\") cannot be read. Write yes or no."
    );
    assert!(read.notes[0].contains("\"note\""));
}

/// The logins of the skipped rows that disable their users.
fn leavers(file: &str) -> Vec<String> {
    let leaver = |item: Item| {
        let Item::Skipped(user) = item else { return None };
        (user.is_disabled && !user.unstated.status).then(|| user.login().to_owned())
    };
    read_all(&[file]).items.into_iter().filter_map(leaver).collect()
}

#[test]
fn a_row_that_says_disabled_does_so_whatever_else_is_wrong() {
    for file in [
        "email,status,groups\na@x.io,suspended,#REF!\n",
        "email,active,email verified\na@x.io,no,perhaps\n",
        "email,active,blocked\na@x.io,perhaps,yes\n",
        "email,status\na@x.io,DEPROVISIONED\n",
        "email,deleted_at\na@x.io,2026-01-02\n",
        "email,name,status\na@x.io,Berg, Mara,suspended\n",
        "name,email,status,note\nBerg, Mara,a@x.io,suspended,left\n",
        "email,status\na@x.io,suspended,left in May\n",
    ] {
        assert_eq!(leavers(file), ["a@x.io"], "{file}");
    }
    assert_eq!(lines("email,blocked\na@x.io,Suspended\n"), ["a@x.io disabled"]);

    for file in [
        "email,status,groups\na@x.io,active,#REF!\n",
        "email,active\na@x.io,perhaps\n",
        "email,name,status\na@x.io,Berg, Mara,active\n",
        // The user may be either person.
        "name,email,manager,status\nMara,a@x.io,b@x.io,c@x.io,suspended\n",
    ] {
        assert_eq!(leavers(file), [""; 0], "{file}");
    }
}

#[test]
fn a_line_break_in_a_cell_begins_no_row() {
    let read = read_all(&["sep=;\nemail;note\na@x.io;\"one\ntwo\nthree\"\n\nb@x.io;\n"]);
    let places: Vec<_> =
        read.users().iter().map(|user| (user.position.line, user.position.row.unwrap().get())).collect();
    assert_eq!(places, [(3, 2), (7, 4)]);
}

#[test]
fn an_empty_active_cell_means_no_only_if_others_say_yes() {
    assert_eq!(lines("email,active\na@x.io,\nb@x.io,\n"), ["a@x.io", "b@x.io"]);
    assert_eq!(lines("email,active\na@x.io,\nb@x.io,no\nemail,active\n"), ["a@x.io", "b@x.io disabled"]);
    let late_cross = format!("email,active\na@x.io,\n{}c@x.io,x\n", "b@x.io,no\n".repeat(100));
    assert_eq!(lines(late_cross)[..2], ["warn status_unknown a@x.io", "a@x.io disabled"]);
}

#[test]
fn apostrophes_are_removed_only_where_a_program_has_added_them() {
    let file = "email,first name,last name\n'a@x.io,'Mara,'Lind\n'b@x.io','Olu','Ade'\nc@x.io,Jan,'t Hart\n";
    assert_eq!(lines(file), ["a@x.io (Mara/Lind)", "b@x.io (Olu/Ade)", "c@x.io (Jan/'t Hart)"]);
}

#[test]
fn what_programs_do_to_cells_is_undone() {
    let read = read_all(&["```csv\nid,email,name,groups,password,created at\n\
        7.0,a@x.io,\"Zoe\u{308} van\r\nDam\",Bu\u{308}ro,,46024\n8,b@x.io,,,,01/02/2026\n9,c@x.io,,,,soon\n```\n"]);
    assert_eq!(read.lines(), ["a@x.io (Zoë/van Dam) claimed +Büro", "b@x.io claimed", "c@x.io claimed"]);
    assert_eq!(
        (read.users()[0].id.as_deref(), read.users()[0].created_at),
        (Some("7"), Some(1_767_312_000_000))
    );
    assert!(read.notes.len() == 1 && read.notes[0].contains("line 5, column F"), "{:?}", read.notes);
}

#[test]
fn columns_can_be_assigned() {
    let with = |columns: &[(&str, &str)]| {
        let columns =
            columns.iter().map(|(heading, field)| ((*heading).to_owned(), (*field).to_owned())).collect();
        let file = b"ID,Email,Work,Dept.,Role\n7,home@x.io,work@x.io,Sales,Boss\n";
        try_read(&[("f", file)], &Options { columns, ..options() })
    };
    assert_eq!(with(&[]).unwrap().users()[0].id, None);
    let read = with(&[("work", "email"), ("Dept", "groups"), ("Role", "ignore"), ("ID", "id")]).unwrap();
    assert_eq!(
        (read.lines(), read.users()[0].id.as_deref()),
        (vec!["work@x.io +Sales".to_owned()], Some("7"))
    );
    assert_eq!(
        with(&[("Unit", "groups")]).err().unwrap().0,
        "f, line 1: the header has no column \"Unit\"; correct --column."
    );
    assert!(with(&[("Dept", "unit")]).err().unwrap().0.contains("use one of ignore, email"));
}

#[test]
fn plain_passwords_require_the_option() {
    let file = b"email,password\na@x.io,KettleOnShelf9\n";
    assert_eq!(lines(file), ["warn hash_not_supported a@x.io", "a@x.io claimed"]);
    let read = try_read(&[("", file)], &Options { plain_passwords: true, ..options() }).unwrap();
    assert_eq!(read.lines(), ["a@x.io claimed plain"]);
}

#[test]
fn the_states_of_products_are_kept() {
    let okta = "login,firstName,lastName,email,status\na,,,a@x.io,SUSPENDED\nb,,,b@x.io,DEPROVISIONED\nc,,,c@x.io,LOCKED_OUT\n";
    assert_eq!(lines(okta), ["a a@x.io disabled", "skip deleted b", "warn protection_lost c", "c c@x.io"]);
    let devise = format!(
        "id\temail\tencrypted_password\tconfirmed_at\tlocked_at\tadmin\totp_required_for_login\n\
         1\ta@x.io\t{BCRYPT}\tNULL\t\\N\t1\t0\n2\tb@x.io\t\t2026-01-02\t01/02/2026\t0\t1\n"
    );
    let expected = [
        "warn administrator_not_copied a@x.io",
        "warn protection_lost a@x.io",
        "a@x.io claimed hash",
        "warn factor_left_out b@x.io",
        "b@x.io verified disabled factor",
    ];
    assert_eq!(lines(devise), expected);
}

#[test]
fn supabase_tables_are_joined() {
    let users = "instance_id,id,role,email,encrypted_password,banned_until,deleted_at,raw_app_meta_data\n\
                 0,1,authenticated,a@x.io,,2099-01-01 00:00:00+00,,\"{\"\"provider\"\":\"\"google\"\",\"\"plan\"\":2}\"\n\
                 0,2,authenticated,b@x.io,,2020-01-01 00:00:00+00,,\n0,3,authenticated,c@x.io,,,2026-01-02,\n";
    let identities = "provider_id,user_id,identity_data,provider\n77,1,{},google\n1,1,{},email\n";
    let factors = "id,user_id,factor_type,status\n5,2,totp,verified\n6,1,totp,unverified\n";
    let expected = [
        r#"a@x.io claimed disabled google:77 {"plan":2}"#,
        "warn factor_left_out b@x.io",
        "b@x.io claimed factor",
        "skip deleted c@x.io",
    ];
    assert_eq!(read_all(&[users, identities, factors]).lines(), expected);
    assert_error(identities, "auth.users is missing");
}

#[test]
fn groups_may_be_dns_or_addresses() {
    for (cell, expected) in [
        ("CN=Sales,OU=Groups,DC=example,DC=com", "+Sales"),
        ("CN=R\\, D,CN=Users,DC=x;cn=Ops, cn=Users, dc=x CN=Domain Users,DC=x", "+R, D +Ops +Domain Users"),
        ("sales@x.io staff@x.io", "+sales@x.io +staff@x.io"),
    ] {
        assert_eq!(lines(format!("username,groups\nann,\"{cell}\"\n")), [format!("ann {expected}")]);
    }
}

#[test]
fn a_row_that_ends_before_its_status_is_reported() {
    let read = read_all(&["email,first name,last name,disabled\na@x.io,Lee,true\n"]);
    assert_eq!(read.lines(), ["warn row_short a@x.io", "a@x.io (Lee/true)"]);
    assert!(read.users()[0].unstated.status);

    let read = read_all(&["email,banned_until,a,b\na@x.io,false\n"]);
    assert!(read.problems()[0].detail.contains("The row has 2 cells, but the header has 4"));
}
