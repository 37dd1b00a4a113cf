//! The attributes and object classes of the entries, as RFC 4512, 4519, 2798, 4530, 5020 and 2307 define them, and OpenSSH-LPK.

/// How the values of an attribute are compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Syntax {
    Text,
    Dn,
    Integer,
    Time,
    Oid,
    Uuid,
    Octets,
    AttributeType,
    ObjectClass,
}

/// Whether a search returns an attribute by default, or only by its name or `+`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Usage {
    User,
    Operational,
    /// No entry has it. Applications ask for it by default, and some libraries reject names that the subschema lacks.
    Absent,
}

struct Definition {
    /// The first is the one in entries.
    names: &'static [&'static str],
    oid: &'static str,
    syntax: Syntax,
    usage: Usage,
}

macro_rules! attributes {
    ($($variant:ident: $($name:literal)|+, $oid:literal, $syntax:ident, $usage:ident;)*) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub(super) enum Attribute { $($variant),* }

        impl Attribute {
            /// In the order in which an entry has them.
            pub(super) const ALL: &[Self] = &[$(Self::$variant),*];

            const fn definition(self) -> Definition {
                match self {
                    $(Self::$variant => Definition {
                        names: &[$($name),+],
                        oid: $oid,
                        syntax: Syntax::$syntax,
                        usage: Usage::$usage,
                    }),*
                }
            }
        }
    };
}

attributes! {
    ObjectClass: "objectClass", "2.5.4.0", Oid, User;
    Dc: "dc" | "domainComponent", "0.9.2342.19200300.100.1.25", Text, User;
    Ou: "ou" | "organizationalUnitName", "2.5.4.11", Text, User;
    Uid: "uid" | "userid", "0.9.2342.19200300.100.1.1", Text, User;
    Cn: "cn" | "commonName", "2.5.4.3", Text, User;
    Sn: "sn" | "surname", "2.5.4.4", Text, User;
    GivenName: "givenName" | "gn", "2.5.4.42", Text, User;
    DisplayName: "displayName", "2.16.840.1.113730.3.1.241", Text, User;
    Mail: "mail" | "rfc822Mailbox", "0.9.2342.19200300.100.1.3", Text, User;
    Description: "description", "2.5.4.13", Text, User;
    UidNumber: "uidNumber", "1.3.6.1.1.1.1.0", Integer, User;
    GidNumber: "gidNumber", "1.3.6.1.1.1.1.1", Integer, User;
    HomeDirectory: "homeDirectory", "1.3.6.1.1.1.1.3", Text, User;
    LoginShell: "loginShell", "1.3.6.1.1.1.1.4", Text, User;
    SshPublicKey: "sshPublicKey", "1.3.6.1.4.1.24552.500.1.1.1.13", Octets, User;
    MemberOf: "memberOf", "1.2.840.113556.1.2.102", Dn, User;
    Member: "member", "2.5.4.31", Dn, User;
    MemberUid: "memberUid", "1.3.6.1.1.1.1.12", Text, User;
    EntryUuid: "entryUUID", "1.3.6.1.1.16.4", Uuid, Operational;
    EntryDn: "entryDN", "1.3.6.1.1.20", Dn, Operational;
    CreateTimestamp: "createTimestamp", "2.5.18.1", Time, Operational;
    ModifyTimestamp: "modifyTimestamp", "2.5.18.2", Time, Operational;
    SubschemaSubentry: "subschemaSubentry", "2.5.18.10", Dn, Operational;
    NamingContexts: "namingContexts", "1.3.6.1.4.1.1466.101.120.5", Dn, Operational;
    SupportedLdapVersion: "supportedLDAPVersion", "1.3.6.1.4.1.1466.101.120.15", Integer, Operational;
    SupportedControl: "supportedControl", "1.3.6.1.4.1.1466.101.120.13", Oid, Operational;
    SupportedExtension: "supportedExtension", "1.3.6.1.4.1.1466.101.120.7", Oid, Operational;
    SupportedFeatures: "supportedFeatures", "1.3.6.1.4.1.4203.1.3.5", Oid, Operational;
    VendorName: "vendorName", "1.3.6.1.1.4", Text, Operational;
    Types: "attributeTypes", "2.5.21.5", AttributeType, Operational;
    ObjectClasses: "objectClasses", "2.5.21.6", ObjectClass, Operational;
    Country: "c", "2.5.4.6", Text, Absent;
    Locality: "l", "2.5.4.7", Text, Absent;
    State: "st", "2.5.4.8", Text, Absent;
    Street: "street", "2.5.4.9", Text, Absent;
    Organization: "o", "2.5.4.10", Text, Absent;
    Title: "title", "2.5.4.12", Text, Absent;
    PostalCode: "postalCode", "2.5.4.17", Text, Absent;
    TelephoneNumber: "telephoneNumber", "2.5.4.20", Text, Absent;
    Initials: "initials", "2.5.4.43", Text, Absent;
    UniqueMember: "uniqueMember", "2.5.4.50", Dn, Absent;
    Manager: "manager", "0.9.2342.19200300.100.1.10", Dn, Absent;
    Mobile: "mobile", "0.9.2342.19200300.100.1.41", Text, Absent;
    JpegPhoto: "jpegPhoto", "0.9.2342.19200300.100.1.60", Text, Absent;
    DepartmentNumber: "departmentNumber", "2.16.840.1.113730.3.1.2", Text, Absent;
    EmployeeNumber: "employeeNumber", "2.16.840.1.113730.3.1.3", Text, Absent;
    EmployeeType: "employeeType", "2.16.840.1.113730.3.1.4", Text, Absent;
    PreferredLanguage: "preferredLanguage", "2.16.840.1.113730.3.1.39", Text, Absent;
    Gecos: "gecos", "1.3.6.1.1.1.1.2", Text, Absent;
    ShadowExpire: "shadowExpire", "1.3.6.1.1.1.1.10", Integer, Absent;
    PwdAccountLockedTime: "pwdAccountLockedTime", "1.3.6.1.4.1.42.2.27.8.1.17", Time, Absent;
}

impl Attribute {
    /// By one of its names, in any case, or by its OID.
    pub(super) fn named(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|attribute| {
            let Definition { names, oid, .. } = attribute.definition();
            oid == name || names.iter().any(|own| own.eq_ignore_ascii_case(name))
        })
    }

    pub(super) fn name(self) -> &'static str {
        self.definition().names.first().copied().unwrap_or_default()
    }

    pub(super) const fn syntax(self) -> Syntax {
        self.definition().syntax
    }

    pub(super) const fn is_absent(self) -> bool {
        matches!(self.definition().usage, Usage::Absent)
    }

    /// The attributes that a search asks for. Unknown names, and so `1.1`, select nothing.
    pub(super) fn selected(names: &[String]) -> Vec<Self> {
        let has = |wildcard: &str| names.iter().any(|name| name == wildcard);
        let (user, operational) = (names.is_empty() || has("*"), has("+"));
        let named: Vec<Self> = names.iter().filter_map(|name| Self::named(name)).collect();
        let is_selected = |attribute: &Self| match attribute.definition().usage {
            Usage::User => user || named.contains(attribute),
            Usage::Operational => operational || named.contains(attribute),
            Usage::Absent => false,
        };
        Self::ALL.iter().copied().filter(is_selected).collect()
    }

    /// Its value of `attributeTypes` in the subschema.
    pub(super) fn description(self) -> String {
        let Definition { names, oid, syntax, usage } = self.definition();
        let rules = match syntax {
            Syntax::Text => "caseIgnoreMatch SUBSTR caseIgnoreSubstringsMatch",
            Syntax::Dn => "distinguishedNameMatch",
            Syntax::Integer => "integerMatch ORDERING integerOrderingMatch",
            Syntax::Time => "generalizedTimeMatch ORDERING generalizedTimeOrderingMatch",
            Syntax::Oid => "objectIdentifierMatch",
            Syntax::Uuid => "UUIDMatch",
            Syntax::Octets => "octetStringMatch",
            Syntax::AttributeType | Syntax::ObjectClass => "objectIdentifierFirstComponentMatch",
        };
        let syntax = match syntax {
            Syntax::Text => "1.3.6.1.4.1.1466.115.121.1.15",
            Syntax::Dn => "1.3.6.1.4.1.1466.115.121.1.12",
            Syntax::Integer => "1.3.6.1.4.1.1466.115.121.1.27",
            Syntax::Time => "1.3.6.1.4.1.1466.115.121.1.24",
            Syntax::Oid => "1.3.6.1.4.1.1466.115.121.1.38",
            Syntax::Uuid => "1.3.6.1.1.16.1",
            Syntax::Octets => "1.3.6.1.4.1.1466.115.121.1.40",
            Syntax::AttributeType => "1.3.6.1.4.1.1466.115.121.1.3",
            Syntax::ObjectClass => "1.3.6.1.4.1.1466.115.121.1.37",
        };
        let usage =
            if usage == Usage::Operational { " NO-USER-MODIFICATION USAGE directoryOperation" } else { "" };
        format!("( {oid} NAME ( '{}' ) EQUALITY {rules} SYNTAX {syntax}{usage} )", names.join("' '"))
    }
}

/// The values of `objectClasses` in the subschema, with only the attributes that occur here. As in RFC 2307bis, `posixGroup` is
/// auxiliary, and a group may be empty.
pub(super) const OBJECT_CLASSES: [&str; 13] = [
    "( 2.5.6.0 NAME 'top' ABSTRACT MUST objectClass )",
    "( 2.5.20.1 NAME 'subschema' AUXILIARY MAY ( cn $ attributeTypes $ objectClasses ) )",
    "( 0.9.2342.19200300.100.4.13 NAME 'domain' SUP top STRUCTURAL MUST dc )",
    "( 2.5.6.5 NAME 'organizationalUnit' SUP top STRUCTURAL MUST ou )",
    "( 2.5.6.6 NAME 'person' SUP top STRUCTURAL MUST ( sn $ cn ) )",
    "( 2.5.6.7 NAME 'organizationalPerson' SUP person STRUCTURAL )",
    "( 2.16.840.1.113730.3.2.2 NAME 'inetOrgPerson' SUP organizationalPerson STRUCTURAL \
     MAY ( uid $ givenName $ displayName $ mail $ memberOf ) )",
    "( 2.5.6.9 NAME 'groupOfNames' SUP top STRUCTURAL MUST cn MAY ( member $ description ) )",
    "( 1.3.6.1.1.1.2.0 NAME 'posixAccount' SUP top AUXILIARY MUST ( cn $ uid $ uidNumber $ gidNumber $ homeDirectory ) \
     MAY loginShell )",
    "( 1.3.6.1.1.1.2.2 NAME 'posixGroup' SUP top AUXILIARY MUST gidNumber MAY memberUid )",
    "( 1.3.6.1.4.1.24552.500.1.1.2.0 NAME 'ldapPublicKey' SUP top AUXILIARY MAY ( sshPublicKey $ uid ) )",
    // No entry has these: see `Usage::Absent`.
    "( 2.5.6.17 NAME 'groupOfUniqueNames' SUP top STRUCTURAL MUST ( uniqueMember $ cn ) )",
    "( 1.3.6.1.1.1.2.1 NAME 'shadowAccount' SUP top AUXILIARY MUST uid MAY shadowExpire )",
];

pub(super) const USER_CLASSES: [&str; 4] = ["top", "person", "organizationalPerson", "inetOrgPerson"];
pub(super) const POSIX_USER_CLASS: &str = "posixAccount";
pub(super) const SSH_USER_CLASS: &str = "ldapPublicKey";
pub(super) const GROUP_CLASSES: [&str; 2] = ["top", "groupOfNames"];
pub(super) const POSIX_GROUP_CLASS: &str = "posixGroup";
