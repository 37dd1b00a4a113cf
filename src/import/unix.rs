//! Reads the files with colons: `htpasswd`, and `passwd` with `shadow` and `group`.

use std::collections::BTreeMap;

use crate::end_date::End;
use crate::limits::{MAX_GROUPS, MAX_MEMBERSHIPS, MAX_USERS};
use crate::output::Output;
use crate::source::Source;
use crate::{Error, Format, Group, Item, NoPassword, Position, Unstated, User, count, person, text};

/// The format of a file most of whose first lines have the fields of one of these files.
pub(crate) fn recognize(source: &Source<'_>) -> Option<Format> {
    if Kind::of(source)? != Kind::Htpasswd {
        return Some(Format::Shadow);
    }
    // YAML and many other texts have one colon in each line too.
    lines(source).take(SAMPLE_LINES).map_while(Result::ok).any(Line::has_hash).then_some(Format::Htpasswd)
}

pub(crate) fn read_htpasswd(sources: &[Source<'_>], out: &mut Output<'_>) -> Result<(), Error> {
    count::check_users(sources, out, |source| lines(source).map_while(Result::ok).count())?;

    for source in sources {
        for line in lines(source) {
            let line = line?;
            if !line.fits(Kind::Htpasswd, source, out)? {
                continue;
            }
            let name = line.field(0);
            let mut user = User { position: line.position, name: text::some(name), ..User::default() };
            if line.is_unfinished(source) && person::is_damaged_hash(line.field(1)) {
                return Err(source.error_in_line(line.position.line, CUT_OFF));
            }
            if line.is_htdigest() {
                user.carried.password = NoPassword::Unreadable;
                out.hash_not_supported(&user, "The digests of htdigest are not supported.")?;
            } else {
                set_crypt(&mut user, line.field(1), out)?;
            }
            out.user(user)?;
        }
    }
    Ok(())
}

pub(crate) fn read_passwd(sources: &[Source<'_>], out: &mut Output<'_>) -> Result<(), Error> {
    let (mut accounts, mut groups, mut shadows) = (Vec::new(), Vec::new(), BTreeMap::new());
    let mut lacks_groups = false;
    for source in sources {
        let kind = Kind::of(source).filter(|kind| *kind != Kind::Htpasswd);
        let kind =
            kind.ok_or_else(|| source.error("this is not a passwd, shadow or group file; check the file"))?;
        for line in lines(source) {
            let line = line?;
            match kind {
                _ if !line.fits(kind, source, out)? => lacks_groups |= kind == Kind::Group,
                Kind::Passwd => accounts.push(line),
                Kind::Shadow => drop(shadows.entry(line.field(0)).or_insert(line)),
                Kind::Group => groups.push(line),
                Kind::Htpasswd => {}
            }
            out.check_users(accounts.len().max(shadows.len()))?;
            // Most systems have a group for each user.
            if groups.len() > MAX_USERS + MAX_GROUPS {
                return Err(Error::too_many_groups());
            }
        }
    }
    if accounts.is_empty() {
        return Err(Error(
            "The file passwd is missing; import passwd, shadow and group together.".to_owned(),
        ));
    }
    let mut memberships = memberships(&accounts, &groups, out)?;
    for account in accounts {
        let shadow = shadows.remove(account.field(0));
        if account.is_system_account() {
            out.skip(
                account.position,
                "system_account",
                account.field(0),
                "The user ID belongs to the operating system.",
            )?;
        } else {
            read_user(account, shadow, memberships.remove(account.field(0)), lacks_groups, out)?;
        }
    }
    shadows.into_iter().try_for_each(|(name, line)| {
        out.skip(
            line.position,
            "row_malformed",
            name,
            "The user is in shadow, but not in passwd. Copy both files again.",
        )
    })
}

/// Sets a hash of crypt(3). A `!` or `*` before it locks the user; alone, it means that there is no password.
pub(crate) fn set_crypt(user: &mut User, field: &str, out: &mut Output<'_>) -> Result<(), Error> {
    let hash = field.trim_start_matches("*LK*").trim_start_matches(['!', '*']);
    user.is_disabled |= hash.len() < field.len() && !hash.is_empty();
    let is_mask = field.len() > 1 && field.bytes().all(|byte| byte == b'*');
    if is_mask { Ok(()) } else { out.set_password(user, hash) }
}

/// `days` are the last change, the maximum age and the inactivity period, as in shadow(5).
pub(crate) fn check_password_age(
    user: &mut User,
    days: [&str; 3],
    is_enforced: bool,
    out: &mut Output<'_>,
) -> Result<(), Error> {
    let [changed, max_age, grace] = days.map(|field| field.parse::<u32>().ok().map(u64::from));
    let today = out.options.now / 86_400;
    let overdue =
        changed.zip(max_age).map_or(0, |(changed, max_age)| today.saturating_sub(changed + max_age));

    let is_unusable = changed == Some(0) || grace.is_some_and(|grace| overdue > grace);
    if is_unusable && is_enforced {
        out.revoke_password(user)
    } else if (is_unusable || overdue > 0) && user.password.is_some() {
        out.report_restriction(user, "The password has expired at the source")
    } else {
        Ok(())
    }
}

/// Such a user is not disabled, because mail and file servers may still accept the password.
pub(crate) fn check_shell(user: &User, shell: &str, out: &mut Output<'_>) -> Result<(), Error> {
    if user.password.is_some() && (shell.ends_with("/nologin") || shell.ends_with("/false")) {
        out.report_restriction(user, "The login shell denies access at the source")?;
    }
    Ok(())
}

/// `groups` is `None` without a group file. `lacks_groups` if one of its lines cannot be read.
fn read_user(
    account: Line<'_>,
    shadow: Option<Line<'_>>,
    groups: Option<Vec<&str>>,
    lacks_groups: bool,
    out: &mut Output<'_>,
) -> Result<(), Error> {
    let (first_name, last_name) = text::split_name(account.field(4).split(',').next().unwrap_or_default());
    let mut user = User {
        position: account.position,
        name: text::some(account.field(0)),
        first_name,
        last_name,
        unstated: Unstated {
            status: shadow.is_none() && account.field(1) == "x",
            groups: groups.is_none() || lacks_groups,
            ..Unstated::default()
        },
        groups: groups.into_iter().flatten().map(str::to_owned).collect(),
        ..User::default()
    };
    if let Some(shadow) = shadow {
        out.set_end_date(&mut user, "the expiry field in shadow", End::parse_days(shadow.field(7)))?;
    }
    if user.groups.iter().any(|group| ["sudo", "wheel", "admin", "root"].contains(&group.as_str())) {
        out.administrator_not_copied(&user)?;
    }
    match shadow.unwrap_or(account).field(1) {
        "x" => out.note(
            "Some users have no line in a shadow file, so they have no password and none of them is locked.",
        ),
        field => set_crypt(&mut user, field, out)?,
    }
    if let Some(shadow) = shadow {
        check_password_age(&mut user, [2, 4, 6].map(|index| shadow.field(index)), true, out)?;
    }
    check_shell(&user, account.field(6), out)?;
    out.user(user)
}

/// The groups of each person. Groups without people, and those named like their only member, are left out.
fn memberships<'a>(
    accounts: &[Line<'a>],
    groups: &[Line<'a>],
    out: &mut Output<'_>,
) -> Result<BTreeMap<&'a str, Vec<&'a str>>, Error> {
    let mut of_user = BTreeMap::new();
    let mut by_primary_group = BTreeMap::<_, Vec<_>>::new();
    for account in accounts.iter().filter(|account| !groups.is_empty() && !account.is_system_account()) {
        of_user.insert(account.field(0), Vec::new());
        by_primary_group.entry(account.field(3)).or_default().push(account.field(0));
    }
    let mut count = 0;
    for group in groups {
        let name = group.field(0);
        let mut members = by_primary_group.remove(group.field(2)).unwrap_or_default();
        members
            .extend(group.field(3).split(',').map(str::trim).filter(|member| of_user.contains_key(member)));
        members.sort_unstable();
        members.dedup();
        if members.is_empty() || members == [name] {
            continue;
        }
        count += members.len();
        if count > MAX_MEMBERSHIPS {
            return Err(Error::too_many_groups());
        }
        for member in members {
            of_user.entry(member).or_default().push(name);
        }
        out.item(Item::Group(Group { position: group.position, name: name.to_owned(), ..Group::default() }))?;
    }
    Ok(of_user)
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Passwd,
    Shadow,
    Group,
    Htpasswd,
}

impl Kind {
    fn of(source: &Source<'_>) -> Option<Self> {
        let kinds: Vec<_> = lines(source).take(SAMPLE_LINES).map_while(Result::ok).map(Line::kind).collect();
        let count = |kind: &Self| kinds.iter().filter(|other| **other == Some(*kind)).count();
        let kind = [Self::Htpasswd, Self::Group, Self::Shadow, Self::Passwd].into_iter().max_by_key(count)?;
        (count(&kind) > 0 && count(&kind) * 2 >= kinds.len()).then_some(kind)
    }

    fn form(self) -> &'static str {
        match self {
            Self::Passwd => "name:x:UID:GID:full name:home:shell",
            Self::Shadow => "name:hash, followed by seven more fields",
            Self::Group => "name:x:GID:members",
            Self::Htpasswd => "name:hash",
        }
    }
}

#[derive(Clone, Copy)]
struct Line<'a> {
    position: Position,
    text: &'a str,
}

impl<'a> Line<'a> {
    fn field(self, index: usize) -> &'a str {
        self.text.split(':').nth(index).map_or("", text::trim)
    }

    fn kind(self) -> Option<Kind> {
        let is_number = |index| self.field(index).parse::<i64>().is_ok();
        let name = self.field(0);
        if name.is_empty() || name.len() > MAX_NAME_BYTES || name.contains([',', ';', '|', '\t', '"']) {
            return None;
        }
        match self.text.split(':').count() {
            7 if is_number(2) && is_number(3) => Some(Kind::Passwd),
            9 => Some(Kind::Shadow),
            4 if is_number(2) => Some(Kind::Group),
            2 | 3 => Some(Kind::Htpasswd),
            _ => None,
        }
    }

    /// Reports a line of another form, without quoting it. At the end of the file, such a line was cut off.
    fn fits(self, kind: Kind, source: &Source<'_>, out: &mut Output<'_>) -> Result<bool, Error> {
        if self.kind() == Some(kind) {
            return Ok(true);
        }
        if self.is_unfinished(source) {
            return Err(source.error_in_line(self.position.line, CUT_OFF));
        }
        let detail = format!("The line does not have the form {}. Correct it.", kind.form());
        match kind {
            Kind::Passwd | Kind::Htpasswd => out.skip(self.position, "row_malformed", "", detail)?,
            // Without its line in shadow, a locked user would be enabled.
            Kind::Shadow => {
                return Err(
                    source.error_in_line(self.position.line, "the line does not have 9 fields; correct it")
                );
            }
            Kind::Group => out.warn(self.position, "row_malformed", "", detail)?,
        }
        Ok(false)
    }

    /// Whether this is the last line, and has no line break.
    fn is_unfinished(self, source: &Source<'_>) -> bool {
        source.offset(self.text) + self.text.len() == source.text().len()
    }

    /// In any form of `htpasswd`, of which DES has 13 characters and no prefix.
    fn has_hash(self) -> bool {
        let field = self.field(1).trim_start_matches(['!', '*']);
        let is_des = field.len() == 13
            && field.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"./".contains(&byte));
        is_des || field.starts_with('$') || field.starts_with("{S") || self.is_htdigest()
    }

    /// A file of `htdigest` has the realm in the second field.
    fn is_htdigest(self) -> bool {
        self.field(2).len() == 32 && self.field(2).bytes().all(|byte| byte.is_ascii_hexdigit())
    }

    /// The IDs at the end of the 16-bit range belong to `nobody`, systemd and libvirt.
    fn is_system_account(self) -> bool {
        let id = self.field(2).parse::<i64>().unwrap_or_default();
        id < 1000 || (60_001..=65_535).contains(&id) || ["nobody", "nfsnobody"].contains(&self.field(0))
    }
}

/// Without empty lines and comments.
fn lines<'a>(source: &'a Source<'_>) -> impl Iterator<Item = Result<Line<'a>, Error>> {
    let lines =
        source.lines().map(|line| line.map(|(position, text)| Line { position, text: text::trim(text) }));
    lines.filter(|line| !line.as_ref().is_ok_and(|line| line.text.is_empty() || line.text.starts_with('#')))
}

const CUT_OFF: &str = "the last line is cut off; copy the file again";
const SAMPLE_LINES: usize = 20;
const MAX_NAME_BYTES: usize = 255;
