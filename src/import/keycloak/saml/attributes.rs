//! The protocol mappers of a SAML client, as entries of `saml.attributes`.

use serde_json::{Value, json};

use super::Application;
use crate::keycloak::format::is_label;
use crate::keycloak::mappers::Mapper;
use crate::keycloak::redirects::MAX_ENTRIES;
use crate::text;
use crate::unread::LEFT_OUT;

impl Application<'_> {
    pub(super) fn add_attributes(&mut self, mappers: &[&Mapper]) {
        let mut entries = Vec::new();
        let mut fixed_roles = Vec::new();
        for mapper in mappers {
            match mapper.kind() {
                // Every realm has these. The lines about organizations and flows cover them.
                "saml-organization-membership-mapper" | "saml-authn-context-class-ref-mapper" => {}
                "saml-user-attribute-nameid-mapper" => self.close("A mapper chooses its `NameID`"),
                // Under its own name, the role may mean more to the application.
                "saml-role-name-mapper" => self.close("A mapper renames one of its roles"),
                "saml-hardcode-role-mapper" => match mapper.config.text("role").filter(|role| is_label(role))
                {
                    Some(role) if fixed_roles.len() < MAX_ENTRIES => fixed_roles.push(json!({"role": role})),
                    Some(_) | None => self.leave_out(mapper),
                },
                other if other.starts_with("oidc-") || other.starts_with("docker-") => {}
                _ => match self.convert(mapper) {
                    Some(entry) if entries.len() < MAX_ENTRIES => entries.push(entry),
                    Some(_) | None => self.leave_out(mapper),
                },
            }
        }

        self.set("attributes", entries);
        self.keycloak.insert("mappers".to_owned(), Value::Array(fixed_roles));
    }

    fn leave_out(&mut self, mapper: &Mapper) {
        let name = text::shorten(mapper.config.text("attribute.name").unwrap_or(mapper.kind()));
        self.warn(
            "mapper_left_out",
            format!(
                "The mapper for `{name}` is left out: it is not supported, or the client has more than 50."
            ),
        );
    }

    fn convert(&mut self, mapper: &Mapper) -> Option<Value> {
        let config = &mapper.config;
        let name = config.text("attribute.name").filter(|name| is_label(name))?;
        let entry = if mapper.kind() == "saml-hardcode-attribute-mapper" {
            let value = Value::from(config.text("attribute.value")?);
            (value.to_string().len() <= MAX_CONSTANT_BYTES).then(|| json!({"name": name, "value": value}))?
        } else {
            let from = self.find_source(mapper, name)?;
            json!({"name": name, "from": from})
        };

        let name_format = if name.contains(':') { "URI Reference" } else { "Basic" };
        if config.text("attribute.nameformat").unwrap_or("Basic") != name_format
            || config.text("friendly.name").is_some()
        {
            self.warn(
                LEFT_OUT,
                format!(
                    "The attribute {name} has the `NameFormat` {name_format} here, and no `FriendlyName`."
                ),
            );
        }
        Some(entry)
    }

    fn find_source(&mut self, mapper: &Mapper, name: &str) -> Option<String> {
        match mapper.kind() {
            "saml-role-list-mapper" => {
                self.warn(
                    "claims_differ",
                    format!("{name} is one attribute with all values, and lacks Keycloak's built-in roles."),
                );
                Some("roles".to_owned())
            }
            "saml-group-membership-mapper" => {
                // A client has either paths or names.
                let has_paths = Value::Bool(mapper.config.is_on("full.path"));
                let chosen = self.keycloak.entry("group_paths").or_insert_with(|| has_paths.clone());
                (*chosen == has_paths).then(|| "groups".to_owned())
            }
            "saml-user-property-mapper" | "saml-user-attribute-mapper" => {
                let from = find_field(mapper)?;
                if from == "email" {
                    self.warn(
                        "claims_differ",
                        format!("The attribute `{name}` does not have an unverified address."),
                    );
                }
                Some(from)
            }
            _ => None,
        }
    }
}

fn find_field(mapper: &Mapper) -> Option<String> {
    let is_property = mapper.kind() == "saml-user-property-mapper";
    let field = match mapper.attribute()? {
        "id" if is_property => "id",
        "username" => "login",
        "email" => "email",
        "firstName" => "given_name",
        "lastName" => "family_name",
        key if is_property || key == "locale" || !is_label(key) => return None,
        key => return Some(format!("attributes.{key}")),
    };
    Some(field.to_owned())
}

const MAX_CONSTANT_BYTES: usize = 2_048;
