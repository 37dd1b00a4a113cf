//! The user tables of directories and other products, with the headings that they write.

use super::*;

fn with_columns(file: &str, columns: &[(&str, &str)]) -> Result<Read, Error> {
    let columns =
        columns.iter().map(|(heading, field)| ((*heading).to_owned(), (*field).to_owned())).collect();
    try_read(&[("f", file.as_bytes())], &Options { columns, plain_passwords: true, ..options() })
}

fn read_plain(file: &str) -> Read {
    with_columns(file, &[]).unwrap()
}

#[test]
fn google_workspace() {
    let read = read_plain(
        "First Name [Required],Last Name [Required],Email Address [Required],Password [Required],\
         Password Hash Function [UPLOAD ONLY],Status [READ ONLY],Recovery Email,2sv Enrolled [READ ONLY],\
         2sv Enforced [READ ONLY],New Status [UPLOAD ONLY],Gemini Limit Status [READ ONLY]\n\
         A,B,a@x.io,****,,Active,a@home.io,False,False,,\n\
         C,D,c@x.io,****,,Active,,True,False,,\n\
         E,F,e@x.io,****,,Suspended,,False,False,,\n\
         G,H,g@x.io,****,,Archived,,False,False,,\n\
         I,J,i@x.io,****,,Active,,False,False,Suspended,\n\
         K,L,k@x.io,****,,Frozen,,False,False,,\n",
    );

    let expected = [
        "a@x.io (A/B)",
        "warn factor_left_out c@x.io",
        "c@x.io (C/D) factor",
        "e@x.io (E/F) disabled",
        "g@x.io (G/H) disabled",
        "i@x.io (I/J) disabled",
        "warn status_unknown k@x.io",
        "k@x.io (K/L) disabled",
    ];
    assert_eq!(read.lines(), expected);
    assert!(read.notes.iter().any(|note| note.contains("only masks")), "{:?}", read.notes);
}

#[test]
fn a_text_beside_a_hash_function_is_no_plain_password() {
    let file = "Email,Password,Password Hash Function [UPLOAD ONLY]\na@x.io,abJnggxhB/yWI,crypt\n";
    assert_eq!(read_plain(file).lines(), ["warn hash_not_supported a@x.io", "a@x.io claimed"]);
}

#[test]
fn one_real_password_among_masks_keeps_the_addresses_unverified() {
    let file = format!("email,password\n{}z@x.io,{BCRYPT}\n", "a@x.io,*\n".repeat(100));
    assert_eq!(lines(file)[0], "a@x.io claimed");
}

#[test]
fn microsoft_365() {
    let read = read_plain(
        "Display name,DirSyncEnabled,Manager,User principal name,Soft deletion time stamp,StateOrProvince,\
         Block credential,Password never expires\n\
         Mara Berg,False,o@x.io,m@x.io,,Skåne,False,False\n\
         Olu Ade,False,,o@x.io,,,True,False\n\
         Ines Castro,False,,i@x.io,2026-01-02 03:00:00Z,,False,False\n",
    );

    assert_eq!(read.lines(), ["m@x.io (Mara/Berg)", "o@x.io (Olu/Ade) disabled", "skip deleted i@x.io"]);
    assert!(
        read.notes.iter().any(|note| note.contains("\"User principal name\" are also the email addresses"))
    );
}

#[test]
fn the_principal_name_is_the_login_where_there_is_no_mail() {
    let read = read_plain(
        "userPrincipalName,displayName,mail,accountEnabled\n\
         mb@x.io,Mara Berg,m@x.io,True\no@x.io,Olu Ade,,False\ng_y.io#EXT#@x.io,Guest,g@y.io,True\n",
    );

    assert_eq!(read.lines(), ["m@x.io (Mara/Berg)", "o@x.io (Olu/Ade) disabled", "g@y.io (Guest/)"]);
    let [mara, olu, _] = read.users()[..] else { panic!() };
    assert_eq!((mara.name.as_deref(), mara.source_login.as_deref()), (None, Some("mb@x.io")));
    assert_eq!((olu.name.as_deref(), olu.email.as_deref()), (Some("o@x.io"), None));
}

#[test]
fn the_bulk_template_of_entra() {
    let table = "Name [displayName] Required,User name [userPrincipalName] Required,\
                 Initial password [passwordProfile] Required,Block sign in (Yes/No) [accountEnabled] Required,\
                 First name [givenName],Last name [surname],State or province [state]\n\
                 Example: Chris Green, chris@x.io, Example1234, No,,,\n\
                 Mara Berg,m@x.io,KettleOnShelf9,No,Mara,Berg,\nOlu Ade,o@x.io,,Yes,,,\n";

    for version in ["version:v1.0,,,,,,\n", "version:v1.0\n", ""] {
        let expected =
            ["skip not_a_user chris@x.io", "m@x.io (Mara/Berg) plain", "o@x.io (Olu/Ade) disabled"];
        assert_eq!(read_plain(&format!("{version}{table}")).lines(), expected, "{version}");
    }
    // In another language, nothing says whether yes blocks or enables.
    let german =
        "Benutzername [userPrincipalName],Anmeldung blockieren (Ja/Nein) [accountEnabled]\nm@x.io,Ja\n";
    assert_eq!(read_plain(german).lines(), ["warn column_not_read", "m@x.io"]);
}

#[test]
fn active_directory_from_powershell() {
    let file = "#TYPE Microsoft.ActiveDirectory.Management.ADUser\n\
        \"DistinguishedName\",\"Enabled\",\"GivenName\",\"Name\",\"ObjectClass\",\"SamAccountName\",\"Surname\",\
        \"UserPrincipalName\",\"AccountExpirationDate\"\n\
        \"CN=M,DC=x\",\"True\",\"Mara\",\"Mara Berg\",\"user\",\"mara\",\"Berg\",\"m@x.io\",\n\
        \"CN=O,DC=x\",\"False\",,\"Olu\",\"user\",\"olu\",,,\n\
        \"CN=I,DC=x\",\"True\",,\"Ines\",\"user\",\"ines\",,,\"3/4/2025 12:00:00 AM\"\n\
        \"CN=J,DC=x\",\"True\",,\"Jo\",\"user\",\"jo\",,,\"1/2/2099 12:00:00 AM\"\n";

    let read = read_plain(file);
    let expected = [
        "mara m@x.io (Mara/Berg)",
        "olu (Olu/) disabled",
        "ines (Ines/) disabled",
        "warn end_date_ambiguous jo",
        "jo (Jo/)",
    ];
    assert_eq!(read.lines(), expected);
    assert_eq!(read.users()[3].end_dates.user, crate::date::parse("2099-01-02"));
}

#[test]
fn active_directory_from_csvde() {
    let file = "DN,objectClass,sn,givenName,userAccountControl,accountExpires,sAMAccountName,userPrincipalName,mail,\
                isCriticalSystemObject\n\
                \"OU=S,DC=x\",organizationalUnit,,,,,,,,\n\
                \"CN=G,DC=x\",group,,,,,staff,,staff@x.io,\n\
                \"CN=P,DC=x\",computer,,,4096,0,PC$,,,\n\
                \"CN=A,DC=x\",user,,,512,0,Administrator,,,TRUE\n\
                \"CN=M,DC=x\",user,Berg,Mara,66048,9223372036854775807,mara,mb@x.io,m@x.io,\n\
                \"CN=O,DC=x\",user,,,514,0,olu,,,\n\
                \"CN=I,DC=x\",user,,,512,133000000000000000,ines,,,\n\
                \"CN=J,DC=x\",user,,X'4ac3b67267',512,9.22337E+18,X'6ac3b67267',j@x.io,,\n\
                \"CN=K,DC=x\",user,,,normal,0,kim,,,\n";

    let expected = [
        "skip not_a_user",
        "skip not_a_user staff",
        "skip system_account PC$",
        "skip system_account Administrator",
        "mara m@x.io (Mara/Berg)",
        "olu disabled",
        "ines disabled",
        "j@x.io (Jörg/)",
        "skip value_invalid kim",
    ];
    assert_eq!(read_plain(file).lines(), expected);
}

#[test]
fn the_reports_of_okta() {
    let health = read_plain(
        "User,Login,Status,Activation Date,Last Password Change\n\
         Mara Berg,m@x.io,ACTIVE,,\nOlu Ade,o@x.io,SUSPENDED,,\nInes Castro,ines,Password expired,,\n",
    );
    let expected = ["m@x.io m@x.io (Mara/Berg)", "o@x.io o@x.io (Olu/Ade) disabled", "ines (Ines/Castro)"];
    assert_eq!(health.lines(), expected);
    assert!(health.notes.iter().any(|note| note.contains("\"Login\" are also the email addresses")));

    let accounts =
        "User fullname,Okta username,Primary Email,Okta user status\nMara Berg,mb@x.io,m@x.io,Suspended\n";
    assert_eq!(lines(accounts), ["m@x.io (Mara/Berg) disabled"]);
    let by_attribute =
        "user.login,user.email,user.firstName,user.lastName,user.status\nmb,m@x.io,Mara,Berg,STAGED\n";
    assert_eq!(lines(by_attribute), ["mb m@x.io (Mara/Berg) disabled"]);
}

#[test]
fn clerk() {
    let file = format!(
        "id,first_name,last_name,username,primary_email_address,verified_email_addresses,unverified_email_addresses,\
         totp_secret,password_digest,password_hasher\n\
         user_1,Mara,Berg,,m@x.io,old@x.io|m@x.io,,JBSWY3DPEHPK3PXP,{BCRYPT},bcrypt\n\
         user_2,,,olu,o@x.io,other@x.io,o@x.io,,,\n"
    );
    let expected =
        ["warn factor_left_out m@x.io", "m@x.io (Mara/Berg) verified factor hash", "olu o@x.io claimed"];
    assert_eq!(lines(file), expected);
}

#[test]
fn only_in_wordpress_is_the_status_0_active() {
    let file = "ID,user_login,user_pass,user_email,user_status,spam\n\
                1,a,,a@x.io,0,0\n2,b,,b@x.io,1,0\n3,c,,c@x.io,0,1\n4,d,,d@x.io,2,0\n";
    let expected = [
        "a a@x.io claimed",
        "b b@x.io claimed disabled",
        "c c@x.io claimed disabled",
        "warn status_unknown d",
        "d d@x.io claimed disabled",
    ];
    assert_eq!(lines(file), expected);

    for heading in ["status", "user_status"] {
        assert_eq!(lines(format!("email,{heading}\na@x.io,0\n")), ["a@x.io disabled"]);
    }
}

#[test]
fn an_import_asks_which_of_several_unknown_columns_has_the_addresses() {
    for (file, columns) in [
        ("Name,Work,Home\nMara Berg,m@x.io,m@home.io\n", "\"Work\" or \"Home\";"),
        ("Name,Work,Home\nMara Berg,,m@home.io\nOlu Ade,o@x.io,\n", "\"Work\" or \"Home\";"),
        ("Name,Manager\nMara Berg,o@x.io\n", "\"Manager\";"),
        ("Name,Work,UPN\nMara Berg,m@x.io,mb@x.io\n", "\"Work\" or \"UPN\";"),
    ] {
        assert_error(file, &format!("line 1: the users' email addresses may be in the column {columns}"));
        assert_error(file, "--column");
    }

    let chosen = with_columns("Name,Home,Work\nMara Berg,m@home.io,m@x.io\n", &[("Work", "email")]);
    assert_eq!(chosen.unwrap().lines(), ["m@x.io (Mara/Berg)"]);
    let assigned = with_columns("Login\nm@x.io\n", &[("Login", "username")]).unwrap();
    assert_eq!(assigned.users()[0].email, None);
}

#[test]
fn each_unread_column_about_access_gets_a_warning() {
    let others: Vec<_> = (0..60).map(|number| format!("Attribute {number}")).collect();
    let file = format!(
        "login,firstName,status,{},Offboarding,MFA methods,State,Phase\nm@x.io,Mara,ACTIVE,{},,,Ohio,suspended\n",
        others.join(","),
        ",".repeat(59)
    );

    let read = read_plain(&file);
    let details: Vec<_> =
        read.problems().iter().map(|problem| problem.detail.split(',').next().unwrap()).collect();
    let expected = [
        "The column \"Offboarding\" may say who is disabled",
        "The column \"MFA methods\" may say who has MFA",
        "The column \"Phase\" may say who is disabled",
    ];
    assert_eq!((read.format, details), (Format::Okta, expected.to_vec()));
    assert!(
        read.notes[0].contains("\"Attribute 0\"") && read.notes[0].contains(" more. "),
        "{:?}",
        read.notes
    );

    let columns = [("Offboarding", "expires_at"), ("MFA methods", "mfa"), ("Phase", "ignore")];
    assert_eq!(with_columns(&file, &columns).unwrap().problems().len(), 0);
}

/// An import recognizes a user by the format, and the ID, or else the username, or else the email address. These are the
/// ones that release 0.4.0 has stored.
#[test]
fn users_keep_the_keys_of_earlier_imports() {
    const UUID: &str = "5d0c1f2e-6a1b-4c3d-8e4f-0123456789a1";

    for (file, expected) in [
        ("Email Address [Required],Password [Required],Status [READ ONLY]\nm@x.io,****,Active", "csv m@x.io"),
        ("Display name,Object Id,User principal name\nMara,UUID,m@x.io", "csv m@x.io"),
        ("userPrincipalName,mail,objectId\nmb@x.io,m@x.io,UUID", "csv m@x.io"),
        ("userPrincipalName,mail,id\nmb@x.io,m@x.io,UUID", "csv UUID"),
        ("ObjectGUID,SamAccountName,UserPrincipalName\nUUID,mara,m@x.io", "csv mara"),
        ("User,Login,Status\nMara Berg,m@x.io,ACTIVE", "csv m@x.io"),
        ("Login,First name,Status [READ ONLY]\nm@x.io,Mara,Active", "csv m@x.io"),
        ("login,firstName,status\nm@x.io,Mara,ACTIVE", "okta m@x.io"),
        ("Okta username,Primary Email\nmb@x.io,m@x.io", "csv m@x.io"),
        ("primary_email_address,email\nother@x.io,m@x.io", "csv m@x.io"),
        ("id,username,primary_email_address,password_digest\nuser_1,mara,m@x.io,", "csv user_1"),
        ("ID,user_login,user_pass,user_email,user_status\n7,mara,,m@x.io,0", "csv 7"),
        ("ID,email,password\n7,m@x.io,****", "csv 7"),
        ("ID,email,Initial password [passwordProfile]\n7,m@x.io,", "csv m@x.io"),
    ] {
        let read = read_all(&[format!("{}\n", file.replace("UUID", UUID))]);
        let user = read.users()[0];
        let key = user.id.as_ref().or(user.name.as_ref()).or(user.email.as_ref()).unwrap();

        assert_eq!(format!("{} {key}", read.format.name()), expected.replace("UUID", UUID), "{file}");
    }
}
