//! The facts of objects with few fields.

use super::{Facts, Value};
use crate::access_policy::{AccessPolicy, Applications, Network, Requirement};
use crate::access_request::{Eligible, RequestSettings};
use crate::access_review::ReviewSettings;
use crate::binding::Validity;
use crate::condition::{Condition, Operand, Test};
use crate::delegation::Manages;
use crate::directory::Directory;
use crate::federation::ProviderId;
use crate::group::Group;
use crate::mail::text::MailText;
use crate::openid::Base;
use crate::organization::Organization;
use crate::role::Role;
use crate::service::{Client, ServiceAccount};
use crate::sign_up::SignUp;
use crate::user::User;
use crate::user::attributes::Attributes;
use crate::{Email, Label, Lifetime, Timestamp, UserName};

impl Facts {
    pub(in crate::governance::audit) fn of_user(user: &User) -> Self {
        // The status has events of its own.
        let User {
            id: _,
            is_root: _,
            status: _,
            epoch: _,
            created_at: _,
            updated_at: _,
            name,
            email,
            first_name,
            last_name,
        } = user;
        let personal = |text: Option<&str>| Some(Value::withheld(text.unwrap_or_default()));

        Self::default()
            .with_value("name", personal(name.as_ref().map(UserName::as_str)))
            .with_value("email", personal(email.as_ref().map(Email::as_str)))
            .with_value("first_name", personal(first_name.as_ref().map(Label::as_str)))
            .with_value("last_name", personal(last_name.as_ref().map(Label::as_str)))
    }

    pub(in crate::governance::audit) fn of_role(role: &Role) -> Self {
        let Role { name: _, created_at: _, updated_at: _, description, permissions } = role;
        let description = description.as_ref().filter(|text| !text.as_str().is_empty());
        Self::default().with_optional("description", description).with_members(permissions)
    }

    pub(in crate::governance::audit) fn of_manages(manages: &Manages) -> Self {
        let Manages::Named { roles, groups } = manages else { return Self::default().with("manages", "all") };
        Self::default()
            .with_members(roles.iter().map(|role| format!("role/{role}")))
            .with_members(groups.iter().map(|group| format!("group/{group}")))
    }

    pub(in crate::governance::audit) fn of_group(group: &Group) -> Self {
        let Group { id: _, created_at: _, updated_at: _, name, description } = group;
        Self::default().with("name", name).with_optional("description", description.as_ref())
    }

    pub(in crate::governance::audit) fn of_organization(organization: &Organization) -> Self {
        let Organization {
            id: _,
            slug: _,
            created_at: _,
            updated_at: _,
            name,
            require,
            requires_sso,
            attributes,
            max_members,
        } = organization;
        Self::of_attributes(attributes)
            .with("name", name)
            .with("require", require.name())
            .with_flag("require_sso", *requires_sso)
            .with_optional("max_members", *max_members)
    }

    pub(in crate::governance::audit) fn of_requests(settings: &RequestSettings) -> Self {
        let RequestSettings { eligible, needs_approval, max_duration } = settings;
        let facts =
            Self::default().with("approval", needs_approval).with("max_duration_s", max_duration.seconds());
        match eligible {
            Eligible::Everyone => facts.with_list("eligible", ["everyone"]),
            Eligible::Groups(groups) => {
                facts.with_list("eligible", groups.iter().map(|id| format!("group/{id}")))
            }
        }
    }

    pub(in crate::governance::audit) fn of_review(settings: &ReviewSettings) -> Self {
        let ReviewSettings { name, applications, groups, administrators, due_at, undecided } = settings;
        Self::default()
            .with("name", name)
            .with_list("applications", applications.iter().map(|id| format!("client/{id}")))
            .with_list("groups", groups.iter().map(|id| format!("group/{id}")))
            .with_flag("administrators", *administrators)
            .with_value("due_at", Some(Value::time(*due_at)))
            .with("undecided", undecided.name())
    }

    pub(in crate::governance::audit) fn of_network(network: &Network) -> Self {
        let Network { name: _, ranges } = network;
        Self::default().with_list("ranges", ranges)
    }

    pub(in crate::governance::audit) fn of_access_policy(policy: &AccessPolicy) -> Self {
        let AccessPolicy {
            name: _,
            applications,
            administration,
            except_groups,
            outside,
            require,
            max_age,
            state,
        } = policy;
        let all = (*applications == Applications::All).then(|| "all".to_owned());

        Self::default()
            .with_list("applications", applications.listed().map(|id| format!("client/{id}")).chain(all))
            .with_flag("administration", *administration)
            .with_list("except_groups", except_groups.iter().map(|id| format!("group/{id}")))
            .with_list("outside", outside.iter().flatten())
            .with_optional("require", require.map(Requirement::name))
            .with_optional("max_age_s", max_age.map(Lifetime::seconds))
            .with("state", state.name())
    }

    pub(in crate::governance::audit) fn of_condition(condition: &Condition) -> Self {
        let Condition { name: _, permissions, any, state } = condition;
        let describe = |test: &Test| match test {
            Test::Compare(path, comparison, Operand::Constant(json)) => {
                format!("{path} {} {json}", comparison.name())
            }
            Test::Compare(path, comparison, Operand::Other(other)) => {
                format!("{path} {} {other}", comparison.name())
            }
            Test::InNetwork(path, name) => format!("{path} in_network {name}"),
            Test::Absent(path) => format!("{path} absent"),
            Test::Role(name) => format!("role/{name}"),
            Test::Group(id) => format!("group/{id}"),
            Test::Deleted(what) => format!("deleted {what}"),
        };

        // Each test is a value of its own, because long values are cut.
        let facts = Self::default().with_list("permissions", permissions).with("state", state.name());
        any.iter().enumerate().fold(facts, |facts, (position, tests)| {
            facts.with_list(&format!("any.{position}"), tests.iter().map(describe))
        })
    }

    pub(in crate::governance::audit) fn of_binding(validity: Validity) -> Self {
        let Validity { created_at: _, expires_at } = validity;
        Self::of_end_date(expires_at)
    }

    pub(in crate::governance::audit) fn of_end_date(expires_at: Option<Timestamp>) -> Self {
        Self::default().with_end_date(expires_at)
    }

    pub(in crate::governance::audit) fn with_end_date(self, expires_at: Option<Timestamp>) -> Self {
        self.with_value("expires_at", expires_at.map(Value::time))
    }

    pub(in crate::governance::audit) fn of_service(service: &ServiceAccount) -> Self {
        // The name never changes, and the status has events of its own.
        let ServiceAccount { id: _, name: _, is_active: _, epoch: _, created_at: _, updated_at: _, client } =
            service;
        let Some(Client { title, audiences, token_lifetime }) = client else { return Self::default() };

        Self::default()
            .with("name", title)
            .with_list("audiences", audiences)
            .with_optional("token_lifetime", token_lifetime.map(Lifetime::seconds))
    }

    pub(in crate::governance::audit) fn of_directory(
        directory: &Directory,
        provider: Option<&ProviderId>,
        writes_posix: bool,
    ) -> Self {
        let Directory { id: _, provider: _, created_at: _, updated_at: _, name, trusted_domains, passwords } =
            directory;
        Self::default()
            .with("name", name)
            .with_optional("provider", provider)
            .with_list("trusted_domains", trusted_domains)
            .with_flag("passwords", *passwords)
            .with_flag("posix_attributes", writes_posix)
    }

    pub(in crate::governance::audit) fn of_attributes(attributes: &Attributes) -> Self {
        let mut facts = Self::default();
        for (key, value) in attributes.members() {
            facts =
                facts.with_value(&format!("attributes.{}", Value::key(key)), Some(Value::withheld(value)));
        }
        facts
    }

    /// Templates often name a contact.
    pub(in crate::governance::audit) fn of_email_template(template: &MailText) -> Self {
        let MailText { subject, text } = template;
        Self::default()
            .with_value("subject", Some(Value::withheld(subject)))
            .with_value("text", Some(Value::withheld(text)))
    }

    pub(in crate::governance::audit) fn of_sign_up(sign_up: SignUp) -> Self {
        let SignUp { accounts, key_accounts } = sign_up;
        Self::default().with_flag("accounts", accounts).with_flag("key_accounts", key_accounts)
    }

    pub(in crate::governance::audit) fn of_base(base: &Base) -> Self {
        let Base { address, root, passkey_domain } = base;
        Self::default()
            .with_value("base", Some(Value::public_url(address)))
            .with_optional("root", *root)
            .with_optional("passkey_domain", passkey_domain.as_ref())
    }
}
