//! What a column can hold, and the usual headings by which it is known.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use crate::text;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Field {
    Id,
    Username,
    /// A login in the form of an email address, which need not have a mailbox.
    PrincipalName,
    Email,
    /// Yes or no, or a time.
    EmailVerified,
    /// All verified addresses of the user.
    VerifiedEmails,
    /// The whole name, or the part that has no other column.
    Name,
    FirstName,
    LastName,
    Groups,
    Roles,
    Active,
    /// Yes or no, or a time.
    Disabled,
    Status,
    /// The `user_status` of `WordPress`, where 0 is active.
    StatusCode,
    /// The `userAccountControl` of Active Directory.
    AccountControl,
    /// A day without a time is the last one with access.
    ExpiresAt,
    /// Of Active Directory, where such a day is the first one without.
    AccountExpires,
    /// A JSON object with a time for each temporary membership.
    GroupsExpireAt,
    BannedUntil,
    Deleted,
    Password,
    /// If it is set, the password is a hash.
    HashFunction,
    Factor,
    Language,
    CreatedAt,
    Anonymous,
    ObjectClass,
    BuiltIn,
    Administrator,
    /// The `raw_user_meta_data` of Supabase.
    Profile,
    /// The `raw_app_meta_data` of Supabase.
    Metadata,
    Ignored,
}

impl Field {
    /// The fields that are offered for any column, in the order of a menu.
    pub(super) const OFFERED: [Self; 19] = [
        Self::Ignored,
        Self::Email,
        Self::Username,
        Self::PrincipalName,
        Self::Name,
        Self::FirstName,
        Self::LastName,
        Self::Groups,
        Self::Roles,
        Self::Status,
        Self::Active,
        Self::Disabled,
        Self::ExpiresAt,
        Self::Factor,
        Self::Password,
        Self::EmailVerified,
        Self::Id,
        Self::Language,
        Self::CreatedAt,
    ];

    /// The name for `--column`, and the label for people. Fields that are not offered are named by a heading.
    pub(super) const fn names(self) -> (&'static str, &'static str) {
        match self {
            Self::Id => ("id", "ID at the source"),
            Self::Username => ("username", "Username"),
            Self::PrincipalName => ("principal_name", "Principal name"),
            Self::Email => ("email", "Email address"),
            Self::EmailVerified => ("email_verified", "Email verified"),
            Self::VerifiedEmails => ("verified_email_addresses", "Verified email addresses"),
            Self::Name => ("name", "Full name"),
            Self::FirstName => ("first_name", "First name"),
            Self::LastName => ("last_name", "Last name"),
            Self::Groups => ("groups", "Groups"),
            Self::Roles => ("roles", "Roles"),
            Self::Active => ("active", "Active (yes or no)"),
            Self::Disabled => ("disabled", "Disabled (yes or no)"),
            Self::Status => ("status", "Status"),
            Self::StatusCode => ("wp_user_status", "Status (0 is active)"),
            Self::AccountControl => ("user_account_control", "Account flags"),
            Self::ExpiresAt => ("expires_at", "End date"),
            Self::AccountExpires => ("account_expires", "End date (Active Directory)"),
            Self::GroupsExpireAt => ("groups_expire_at", "End dates of memberships"),
            Self::BannedUntil => ("banned_until", "Disabled until (date)"),
            Self::Deleted => ("deleted", "Deleted"),
            Self::Password => ("password_hash", "Password or hash"),
            Self::HashFunction => ("password_hasher", "Hash function"),
            Self::Factor => ("mfa", "Has MFA"),
            Self::Language => ("language", "Language"),
            Self::CreatedAt => ("created_at", "Created at"),
            Self::Anonymous => ("is_anonymous", "Anonymous"),
            Self::ObjectClass => ("object_class", "Object class"),
            Self::BuiltIn => ("is_critical_system_object", "Built-in account"),
            Self::Administrator => ("is_admin", "Administrator (only a warning)"),
            Self::Profile => ("raw_user_meta_data", "Profile"),
            Self::Metadata => ("raw_app_meta_data", "Attributes"),
            Self::Ignored => ("ignore", "Not imported"),
        }
    }

    pub(super) fn parse(name: &str) -> Option<Self> {
        let name = text::fold(name);
        let named = Self::OFFERED.into_iter().find(|field| text::fold(field.names().0) == name);
        named.or_else(|| Self::of_heading(&name)).or_else(|| super::products::field_of_key(&name))
    }

    /// `heading` is folded.
    pub(super) fn of_heading(heading: &str) -> Option<Self> {
        static FIELDS: LazyLock<BTreeMap<&str, Field>> = LazyLock::new(|| by_heading(&HEADINGS));
        FIELDS.get(heading).copied()
    }

    /// Whether all columns with this field are read, not only the first.
    pub(super) fn adds_up(self) -> bool {
        matches!(
            self,
            Self::Groups
                | Self::Roles
                | Self::Disabled
                | Self::Deleted
                | Self::Administrator
                | Self::Factor
                | Self::ExpiresAt
        )
    }

    pub(super) fn is_login(self) -> bool {
        matches!(self, Self::Email | Self::Username | Self::PrincipalName)
    }

    /// Whether the field says if a user may sign in.
    pub(super) fn is_state(self) -> bool {
        matches!(
            self,
            Self::Active
                | Self::Disabled
                | Self::Status
                | Self::StatusCode
                | Self::AccountControl
                | Self::ExpiresAt
                | Self::AccountExpires
                | Self::BannedUntil
                | Self::Deleted
        )
    }
}

pub(super) fn by_heading(lists: &[(Field, &'static str)]) -> BTreeMap<&'static str, Field> {
    lists.iter().flat_map(|(field, known)| known.split(' ').map(|known| (known, *field))).collect()
}

/// Folded, in English, German, French, Spanish, Portuguese, Italian and Dutch, then as databases name them.
///
/// These decide by which ID or login an import recognizes its users later. So a new heading goes into `products.rs`.
const HEADINGS: [(Field, &str); 22] = [
    (
        Field::Email,
        "email mail emailaddress mailaddress workemail primaryemail useremail businessemail emailid emailadresse \
         mailadresse courriel adresseemail adressemail adressecourriel adresseelectronique adressedemessagerie mel correo \
         correoelectronico direcciondecorreo direcciondecorreoelectronico enderecodeemail correioeletronico \
         correioelectronico indirizzoemail indirizzomail postaelettronica indirizzodipostaelettronica emailadres mailadres",
    ),
    (
        Field::Username,
        "username login loginname userlogin samaccountname benutzername anmeldename nomdutilisateur identifiant usuario \
         nombredeusuario nomedeusuario nomedeutilizador nomeutente gebruikersnaam cognitousername",
    ),
    (
        Field::Name,
        "name fullname displayname vollstandigername anzeigename nom nomcomplet nombre nombrecompleto nombreyapellidos nome \
         nomecompleto nomeecognome naam volledigenaam",
    ),
    (
        Field::FirstName,
        "firstname givenname forename vorname prenom nombredepila primernombre primeironome nomeproprio voornaam",
    ),
    (
        Field::LastName,
        "lastname surname familyname nachname familienname nomdefamille apellido apellidos sobrenome apelido ultimonome \
         cognome achternaam",
    ),
    (
        Field::Groups,
        "group groups team teams gruppe gruppen groupe groupes equipe equipes grupo grupos equipo equipos gruppo gruppi \
         groep groepen",
    ),
    (Field::Roles, "role roles rolle rollen rol papel papeis ruolo ruoli"),
    (
        Field::Active,
        "active isactive enabled isenabled accountenabled aktiv actif activo ativo attivo actief",
    ),
    (
        Field::Disabled,
        "disabled isdisabled inactive blocked isblocked suspended locked deaktiviert inaktiv gesperrt desactive inactif \
         desactivado inactivo desativado inativo disattivato inattivo uitgeschakeld inactief lockedat disabledat \
         deactivatedat suspendedat bannedat blockedat",
    ),
    (Field::Status, "status userstatus accountstatus statut estado stato"),
    (
        Field::Password,
        "passwordhash password hashedpassword passwort passworthash kennwort motdepasse hashdumotdepasse contrasena \
         hashdecontrasena senha hashdasenha palavrapasse hashdellapassword wachtwoord wachtwoordhash encryptedpassword \
         passworddigest userpass",
    ),
    (Field::Id, "id userid uuid sub"),
    (Field::EmailVerified, "emailverified emailconfirmed emailverifiedat emailconfirmedat confirmedat"),
    (Field::Language, "language locale preferredlanguage sprache langue idioma lingua taal"),
    (Field::CreatedAt, "createdat datejoined"),
    (Field::BannedUntil, "banneduntil"),
    (Field::Deleted, "deletedat discardedat deleted isdeleted"),
    (Field::Anonymous, "isanonymous"),
    (Field::Administrator, "admin isadmin issuperuser issuperadmin"),
    (Field::Factor, "cognitomfaenabled otprequiredforlogin twofactorsecret mfaenabled"),
    (Field::Profile, "rawusermetadata"),
    (Field::Metadata, "rawappmetadata"),
];
