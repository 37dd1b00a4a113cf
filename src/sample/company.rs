//! The sample data: people, teams, roles, applications, and what has happened lately. All of it is fictional.

use sha2::{Digest, Sha256};

use super::governance::LeadResponse::{self, Approve, Deny, Ignore};
use super::{DAY_MINUTES, DAYS};

pub(super) const EMPLOYEES: usize = 240;

/// An employee, by number. Number 0 is the first administrator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Employee(pub(super) usize);

pub(super) const MAYA: Employee = Employee(0);
/// The second administrator, who makes the [`CHANGES`].
pub(super) const BEN: Employee = Employee(1);

/// Works at the help desk.
pub(super) const FARID: Employee = Employee(6);
/// Becomes an administrator through a group, and has no MFA.
const KENJI: Employee = Employee(11);
/// Works in Finance, helps Platform for a month, and is denied Vault afterwards.
pub(super) const CARLA: Employee = Employee(3);
/// Is an administrator through a group, for a few more days.
pub(super) const TEMPORARY_ADMINISTRATOR: Employee = Employee(12);
/// Leads Data and Platform, without any administrative permission.
pub(super) const MARTA: Employee = Employee(91);
/// Works in Data, and can request AWS.
const INES: Employee = Employee(35);
/// Works in Security, and can activate [`EMERGENCY_ADMINS`] once she has MFA.
const NADIA: Employee = Employee(14);
/// Gets AWS by a request, and loses it in a review.
const RUTH: Employee = Employee(105);
/// Left weeks ago.
pub(super) const FORMER_EMPLOYEE: Employee = Employee(57);
/// Has left today.
pub(super) const RECENT_LEAVER: Employee = Employee(8);

/// An employee's MFA.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Mfa {
    Passkey,
    AuthenticatorApp,
}

pub(super) struct Team {
    pub(super) name: &'static str,
    pub(super) description: &'static str,
    pub(super) role: &'static str,
    /// Client IDs; the first is used most.
    pub(super) applications: &'static [&'static str],
}

pub(super) enum Change {
    AddToGroup(Employee, &'static str),
    RemoveFromGroup(Employee, &'static str),
    AssignRole(Employee, &'static str),
    Disable(Employee),
    /// The employee opens an application whose access rule denies that.
    Deny(Employee, &'static str),
    /// For so many hours, and with this reason. No membership may expire during the history: the leader would end it too late.
    RequestAws(Employee, u64, &'static str, LeadResponse),
    /// With this name, of AWS and these groups.
    StartReview(&'static str, &'static [&'static str]),
    /// All grants are kept, except this employee's.
    CompleteReview(Employee),
    /// Someone tries passwords for these employees, until they are locked out. Ten or more raise an alert.
    GuessPasswords(std::ops::Range<usize>),
}

/// The lengths of the two lists have no common divisor, so no two employees get the same name.
const FIRST_NAMES: &str = "\
    Maya Ben Amara Carla Daniel Elif Farid Grace Hannah Ivan Júlia Kenji Lena Mateo Nadia Omar Priya Quentin Rosa Samuel \
    Tomás Uma Viktor Wei Ximena Yusuf Zoë Anders Bianca Chidi Dara Emma Felix Gita Hugo Ines Jonas Keira Luca Mei Aaron \
    Abena Adam Aiko Alice Amir Ana Arjun Astrid Ayla Beatriz Bruno Caleb Camille Chloe Clara David Diego Dmitri Eitan \
    Elena Eric Esther Eva Fatima Finn Freya Gabriel Giulia Hana Hassan Helen Henrik Ibrahim Imani Isaac Isla Jacob Jana \
    Javier Jin Karim Kate Kofi Lars Laura Leila Leo Liam Lina Marco Marta Milan Mira Naomi Nils Nina Noah Olga Oliver \
    Pablo Petra Rafael Ravi Rita Ruth Sara Simon Sofia Stefan Tariq Tessa Theo Valeria Vera William Yara Yuki Zainab Zara";
const LAST_NAMES: &str = "\
    Lindqvist Novak Okafor Rossi Kim Yılmaz Haddad Liu Schmidt Petrov Santos Tanaka Fischer García Rahman Aziz Nair Moreau \
    Almeida Mensah Silva Patel Horvat Zhang Torres Demir Bakker Berg Conti Eze Murphy Walsh Weber Rao Martin Costa Nielsen \
    Byrne Bruno Chen Levin Owusu Kowalski Sato Dubois Farouk Pereira Mehta Larsen Kaya Lopes Keller Wright Laurent Evans \
    Hoffmann Cohen Vargas Sokolov";

const ENGINEERING: &[&str] = &["gitlab", "grafana", "gitlab", "wiki", "argo-cd"];

pub(super) const TEAMS: [Team; 9] = [
    team("Security", "Access reviews and incident response", "auditor", &["grafana", "vault", "wiki"]),
    team(
        "Platform",
        "Infrastructure and developer tools",
        "deployer",
        &["grafana", "argo-cd", "gitlab", "vault"],
    ),
    team("Engineering", "Product development", "engineer", ENGINEERING),
    team("Finance", "Accounting and billing", "billing-viewer", &["expenses", "wiki"]),
    team("Sales", "Account executives and partners", "sales", &["crm", "crm", "wiki", "expenses"]),
    team("Design", "Product design and research", "editor", &["wiki", "gitlab"]),
    team("Support", "Customer support", "support", &["crm", "wiki", "grafana"]),
    team("Data", "Analytics and machine learning", "engineer", ENGINEERING),
    team("People", "Recruiting and workplace", "editor", &["wiki", "expenses"]),
];

/// Groups beside the teams: name, description, and `n`: every nth employee is a member.
pub(super) const CIRCLES: [(&str, &str, usize); 3] = [
    ("On-call", "Responds to alerts", 17),
    ("Lisbon office", "Everyone based in Lisbon", 5),
    ("Managers", "Team leads and above", 13),
];

/// Groups of groups, the inner ones first: name, description and members.
pub(super) const DIVISIONS: [(&str, &str, &[&str]); 4] = [
    (CLOUD_ACCESS, "The teams that work in AWS", &["Platform", "Security", AWS_DEVELOPERS.0]),
    ("Technology", "Builds and runs the product", &["Engineering", "Platform", "Data", "Security"]),
    ("Go-to-market", "Wins and keeps customers", &["Sales", "Support"]),
    (ALL_STAFF, "Every team", &["Technology", "Go-to-market", "Design", "Finance", "People"]),
];
pub(super) const ALL_STAFF: &str = "All staff";
pub(super) const CLOUD_ACCESS: &str = "Cloud access";

/// The name and description of a group whose members are added by [`CHANGES`].
pub(super) const IT_ADMINS: (&str, &str) = ("IT admins", "Administers users and applications");
/// A group that the team lead grants on request.
pub(super) const AWS_DEVELOPERS: (&str, &str) = ("AWS developers", "Works in AWS for a limited time");
/// A group that is activated just in time.
pub(super) const EMERGENCY_ADMINS: (&str, &str) = ("Emergency admins", "Administers during an incident");

/// The roles of groups: group, role, and what it applies to.
pub(super) const BINDINGS: [(&str, &str, &str); 6] = [
    (ALL_STAFF, "employee", "*"),
    (IT_ADMINS.0, "administrator", "*"),
    (EMERGENCY_ADMINS.0, "administrator", "*"),
    ("Technology", "code-reader", "*"),
    ("On-call", "incident-responder", "*"),
    ("Support", "editor", "space/help-center"),
];

/// Name, description and permissions. Setup has already created the roles of the templates, such as `auditor`.
pub(super) const ROLES: [(&str, &str, &[&str]); 9] = [
    ("employee", "Reads the wiki and submits expenses", &["wiki:read", "expenses:submit"]),
    ("code-reader", "Reads all repositories", &["repos:read"]),
    (
        "engineer",
        "Writes code and deploys to staging",
        &["repos:write", "wiki:write", "deploy:staging", "logs:read"],
    ),
    ("deployer", "Deploys to all environments", &["deploy:staging", "deploy:production"]),
    ("incident-responder", "Handles alerts while on call", &["alerts:manage", "logs:read"]),
    ("billing-viewer", "Reads invoices", &["invoices:read"]),
    ("sales", "Works with customers and deals", &["crm:read", "crm:write"]),
    ("support", "Answers tickets", &["crm:read", "tickets:write"]),
    ("editor", "Edits the wiki", &["wiki:write"]),
];

/// Web applications: client ID, name, description and callback path.
pub(super) const WEB_APPLICATIONS: [(&str, &str, &str, &str); 7] = [
    ("grafana", "Grafana", "Dashboards and alerts", "/login/generic_oauth"),
    ("gitlab", "GitLab", "Code, reviews and pipelines", "/users/auth/openid_connect/callback"),
    ("argo-cd", "Argo CD", "Deployments", "/auth/callback"),
    ("vault", "Vault", "Secrets and certificates", "/ui/vault/auth/oidc/oidc/callback"),
    ("wiki", "Wiki", "Handbook and team pages", "/auth/oidc.callback"),
    ("crm", "CRM", "Customers and deals", "/oauth/callback"),
    ("expenses", "Expenses", "Receipts and travel", "/oidc/callback"),
];

/// By the minutes before the present, the oldest first.
pub(super) const CHANGES: [(u64, Change); 24] = [
    (55 * DAY_MINUTES, Change::AddToGroup(TEMPORARY_ADMINISTRATOR, IT_ADMINS.0)),
    (41 * DAY_MINUTES, Change::Disable(FORMER_EMPLOYEE)),
    (40 * DAY_MINUTES, Change::RequestAws(RUTH, 720, "Migrate the data warehouse", Approve)),
    (36 * DAY_MINUTES, Change::StartReview("AWS access", &[])),
    (34 * DAY_MINUTES, Change::AddToGroup(CARLA, "Platform")),
    (30 * DAY_MINUTES, Change::CompleteReview(RUTH)),
    (23 * DAY_MINUTES, Change::AssignRole(Employee(2), "billing-viewer")),
    (20 * DAY_MINUTES, Change::RequestAws(Employee(58), 8, "Look at the load balancer logs", Ignore)),
    (16 * DAY_MINUTES, Change::AddToGroup(KENJI, IT_ADMINS.0)),
    (12 * DAY_MINUTES, Change::AddToGroup(Employee(7), "Platform")),
    (9 * DAY_MINUTES, Change::RequestAws(INES, 720, "Try a larger model", Deny("Ask for a day at a time"))),
    (6 * DAY_MINUTES, Change::RequestAws(Employee(77), 720, "Build the billing pipeline", Approve)),
    (5 * DAY_MINUTES, Change::GuessPasswords(20..34)),
    (3 * DAY_MINUTES, Change::RemoveFromGroup(CARLA, "Platform")),
    (2 * DAY_MINUTES, Change::AssignRole(Employee(7), "deployer")),
    (DAY_MINUTES, Change::StartReview("Data and Platform", &["Data", "On-call"])),
    (600, Change::RequestAws(Employee(44), 168, "Load tests for the next release", Ignore)),
    (240, Change::RequestAws(Employee(119), 8, "Repair the nightly export", Ignore)),
    (190, Change::AddToGroup(CARLA, "Managers")),
    (75, Change::Disable(RECENT_LEAVER)),
    (45, Change::Deny(CARLA, "vault")),
    (25, Change::AssignRole(Employee(2), "incident-responder")),
    (8, Change::AddToGroup(Employee(2), "On-call")),
    (1, Change::GuessPasswords(9..10)),
];

impl Employee {
    pub(super) fn first_name(self) -> &'static str {
        FIRST_NAMES.split(' ').cycle().nth(self.0).unwrap_or_default()
    }

    pub(super) fn last_name(self) -> &'static str {
        LAST_NAMES.split(' ').cycle().nth(self.0).unwrap_or_default()
    }

    pub(super) fn username(self) -> String {
        let name = format!("{}.{}", self.first_name(), self.last_name()).to_lowercase();
        [("á", "a"), ("ë", "e"), ("í", "i"), ("ı", "i"), ("ú", "u")]
            .into_iter()
            .fold(name, |name, (accented, plain)| name.replace(accented, plain))
    }

    pub(super) fn email(self) -> String {
        format!("{}@example.com", self.username())
    }

    pub(super) fn team(self) -> &'static Team {
        let [security, platform, engineering, _, sales, ..] = &TEAMS;
        match self.0 {
            0 | 1 => security,
            2 => platform,
            // These two teams are the largest.
            number => {
                TEAMS.get(number % 14).unwrap_or(if number.is_multiple_of(3) { sales } else { engineering })
            }
        }
    }

    /// The employee's attributes as JSON, with sorted keys.
    pub(super) fn attributes(self) -> String {
        format!(r#"{{"department":"{}","employee_number":"E{}"}}"#, self.team().name, 1_001 + self.0)
    }

    /// The day on which the employee was hired, counted back from today. One in six joins during the history.
    pub(super) fn hired_days_ago(self) -> u64 {
        if self.0 < EMPLOYEES * 5 / 6 { DAYS } else { 1 + self.roll("hired", 0, DAYS - 1) }
    }

    /// The employee's MFA, and how many days ago they adopted it. Those whom the manual signs in as have none, so
    /// that visitors are not asked for a factor that nobody holds.
    pub(super) fn mfa(self) -> Option<(Mfa, u64)> {
        let kind = if self.roll("kind", 0, 5) < 3 { Mfa::Passkey } else { Mfa::AuthenticatorApp };
        match self.roll("adopts", 0, 100) {
            _ if [MAYA, FARID, KENJI, MARTA, INES, NADIA].contains(&self) => None,
            0..65 => Some((kind, DAYS)),
            65..93 => Some((kind, self.roll("adopted", 0, DAYS))),
            _ => None,
        }
    }

    /// A number below `limit` that depends only on the arguments, so that the company is the same in every run.
    pub(super) fn roll(self, purpose: &str, time: u64, limit: u64) -> u64 {
        let hash = Sha256::digest(format!("{} {purpose} {time}", self.0));
        hash.iter().take(8).fold(0, |number, byte| number << 8 | u64::from(*byte)) % limit
    }
}

/// The redirect URI of one of the [`WEB_APPLICATIONS`].
pub(super) fn redirect_uri(client: &str) -> String {
    let path = WEB_APPLICATIONS.iter().find(|(id, ..)| *id == client).map_or("", |(.., path)| path);
    format!("https://{client}.example.com{path}")
}

const fn team(
    name: &'static str,
    description: &'static str,
    role: &'static str,
    applications: &'static [&'static str],
) -> Team {
    Team { name, description, role, applications }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::domain::UserName;

    #[test]
    fn employees_have_valid_and_distinct_usernames() {
        let names: BTreeSet<String> = (0..EMPLOYEES).map(|number| Employee(number).username()).collect();
        assert_eq!(names.len(), EMPLOYEES);
        assert!(names.iter().all(|name| name.is_ascii() && UserName::parse(name).is_ok()), "{names:?}");
        assert_eq!(MAYA.username(), crate::dev::SAMPLE_ADMINISTRATOR);
        assert_eq!(
            [INES, MARTA, NADIA].map(Employee::username),
            ["ines.costa", "marta.weber", "nadia.rahman"]
        );
    }

    /// A code of an authenticator app works once, and the requester may have signed in during the same slot.
    #[test]
    fn changes_are_in_order_and_requesters_can_always_sign_in() {
        assert!(CHANGES.iter().rev().map(|(ago, _)| ago).is_sorted());
        for (_, change) in CHANGES {
            if let Change::RequestAws(employee, ..) = change {
                assert!(employee.mfa().is_none_or(|(kind, _)| kind == Mfa::Passkey), "{employee:?}");
            }
        }
    }
}
