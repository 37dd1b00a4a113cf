//! The types of request and response fields that have a format or bounds in the OpenAPI specification. The server must accept
//! all that these bounds allow.
//!
//! Each type is plain text in JSON and validates nothing, so handlers decide the order of checks and their errors.
//!
//! - A field that needs another type names one of these: `#[schema(value_type = Option<Title>)]` on a `Patch<String>`.
//! - A bound that few fields have is an attribute on a `String` or a number: `#[schema(max_length = 255)]`. On the types
//!   here, utoipa ignores such an attribute.
//! - A login that is only compared with stored ones stays a `String`, because no text is invalid for it.

mod declare;
pub(crate) mod patterns;
mod schema;

use crate::app::provisioning::settings::MAX_TOKEN_BYTES;
use crate::clock::{LogTime, rfc3339};
use crate::domain::Timestamp;
use crate::domain::mail::text::{MAX_SUBJECT, MAX_TEXT};
use crate::openid::languages;
use crate::secret::Secret;
use declare::field_types;
pub(crate) use schema::{encode_components, encode_schema, remove_bounds};

field_types! {
    texts {
        Rfc3339 {"format": "date-time"}
        UuidText {"format": "uuid"}
        /// A name for display.
        Title {"pattern": patterns::TITLE}
        /// A short line of text, which may be empty.
        LabelText {"pattern": patterns::NO_CONTROLS, "maxLength": 200}
        AsciiWord {"pattern": "^[!-~]{1,200}$"}
        HttpUrlText {"pattern": "^https?://[!-~]+$", "maxLength": 2_000}
        LanguageTag {"enum": languages().collect::<Vec<_>>()}
        /// The parameter `limit`, which `reply::limit` parses.
        PageSizeText {"type": "integer", "minimum": 1, "maximum": 200}

        EmailText {"pattern": patterns::EMAIL, "maxLength": 254}
        /// An address in a response, which may be older than the pattern of [`EmailText`].
        StoredEmailText {"maxLength": 254}
        UserNameText {"pattern": patterns::USER_NAME}
        SlugText {"pattern": patterns::SLUG}
        /// The ID of a client or of an identity provider.
        ClientIdText {"pattern": patterns::CLIENT_ID}
        KeystoneNameText {"pattern": patterns::KEYSTONE_NAME}
        KeystoneClientIdText {"pattern": patterns::KEYSTONE_CLIENT_ID}

        RoleNameText {"pattern": patterns::ROLE_NAME}
        NewRoleNameText {"pattern": patterns::NEW_ROLE}
        PermissionText {"pattern": patterns::PERMISSION}
        ResourceTypeText {"pattern": patterns::RESOURCE_TYPE, "maxLength": 64}
        /// The ID of a single resource, so not `*`.
        RegisteredIdText {"pattern": patterns::REGISTERED_ID}
        BindingTargetText {"pattern": patterns::TARGET}

        MailSubjectText {"pattern": patterns::NO_CONTROLS, "minLength": 1, "maxLength": MAX_SUBJECT}
        MailBodyText {"minLength": 1, "maxLength": MAX_TEXT}
        MailGrantText {"enum": ["client_credentials", "refresh_token"]}
        HookPointText {"enum": ["registration", "sign_in", "token"]}
        HookFailureText {"enum": ["deny", "allow"]}
        HookStateText {"enum": ["report_only", "enforced", "paused"]}
        ConditionOperatorText {"enum": ["eq", "ne", "lt", "le", "gt", "ge", "in", "not_in", "in_network", "absent"]}
        PasswordSourceKindText {"enum": ["cognito", "okta", "oauth", "http"]}
        SmsGatewayKindText {"enum": ["http", "twilio"]}
        PolicyRequirementText {"enum": ["aal2", "phr", "deny"]}
        AssuranceText {"enum": ["aal1", "aal2", "phr"]}
        PolicyStateText {"enum": ["report_only", "enforced"]}
        ReviewDecisionText {"enum": ["keep", "remove"]}
        ReviewItemStateText {"enum": ["open", "kept", "removed", "removal_pending", "not_reviewed"]}
    }

    secrets {
        /// A password, or another secret without bounds, such as a code or a token.
        PasswordText {"format": "password"}
        /// The secret that a caller chooses for a new client.
        ClientSecretText {"format": "password", "pattern": "^[ -~]{32,256}$"}
        /// A secret that the server sends to a password source or an SMS gateway.
        OutboundSecretText {"format": "password", "pattern": "^[ -~]*$", "maxLength": 4_096}
        ProvisioningTokenText {"format": "password", "pattern": "^[!-~]+$", "maxLength": MAX_TOKEN_BYTES}
        HeaderValueText {"format": "password", "pattern": "^[!-~][ -~]*$", "maxLength": 4_096}
    }
}

impl From<LogTime> for Rfc3339 {
    fn from(at: LogTime) -> Self {
        Self(rfc3339(at))
    }
}

impl From<Timestamp> for Rfc3339 {
    fn from(at: Timestamp) -> Self {
        LogTime(at.0).into()
    }
}
