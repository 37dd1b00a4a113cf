//! The attributes that are kept. Discovery, validation, filters and patches all read these tables.

pub const USER: &str = "urn:ietf:params:scim:schemas:core:2.0:User";
pub const ENTERPRISE_USER: &str = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User";
pub const GROUP: &str = "urn:ietf:params:scim:schemas:core:2.0:Group";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ResourceType {
    User,
    Group,
}

impl ResourceType {
    pub const ALL: [Self; 2] = [Self::User, Self::Group];

    pub const fn name(self) -> &'static str {
        match self {
            Self::User => "User",
            Self::Group => "Group",
        }
    }

    /// The path below the base URL.
    pub const fn endpoint(self) -> &'static str {
        match self {
            Self::User => "/Users",
            Self::Group => "/Groups",
        }
    }

    /// The URN of the core schema.
    pub const fn schema(self) -> &'static str {
        match self {
            Self::User => USER,
            Self::Group => GROUP,
        }
    }

    pub(crate) const fn core(self) -> &'static [Attribute] {
        match self {
            Self::User => USER_ATTRIBUTES,
            Self::Group => GROUP_ATTRIBUTES,
        }
    }

    pub(crate) const fn extension(self) -> &'static [Attribute] {
        match self {
            Self::User => ENTERPRISE_ATTRIBUTES,
            Self::Group => &[],
        }
    }

    pub(crate) fn attributes(self) -> impl Iterator<Item = &'static Attribute> {
        COMMON_ATTRIBUTES.iter().chain(self.core()).chain(self.extension())
    }
}

/// The definition of an attribute (RFC 7643, section 7).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Attribute {
    pub(crate) name: &'static str,
    pub(crate) description: &'static str,
    pub(crate) kind: Kind,
    pub(crate) mutability: Mutability,
    /// The attribute that names a resource is required and unique.
    pub(crate) is_required: bool,
    pub(crate) is_case_exact: bool,
    /// The value may be an email address, which has several spellings.
    pub(crate) is_address: bool,
    pub(crate) canonical_values: &'static [&'static str],
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Text,
    Boolean,
    DateTime,
    /// The URL of a resource of this type.
    Reference(&'static str),
    Complex(&'static [Attribute]),
    /// A multi-valued complex attribute.
    List(&'static [Attribute]),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mutability {
    ReadWrite,
    ReadOnly,
    Immutable,
    WriteOnly,
}

impl Attribute {
    pub(crate) const fn sub_attributes(&self) -> &'static [Self] {
        match self.kind {
            Kind::Complex(subs) | Kind::List(subs) => subs,
            Kind::Text | Kind::Boolean | Kind::DateTime | Kind::Reference(_) => &[],
        }
    }

    pub(crate) fn sub_attribute(&self, name: &str) -> Option<&'static Self> {
        self.sub_attributes().iter().find(|sub| sub.name.eq_ignore_ascii_case(name))
    }

    pub(crate) const fn is_list(&self) -> bool {
        matches!(self.kind, Kind::List(_))
    }

    const fn of(self, kind: Kind) -> Self {
        Self { kind, ..self }
    }

    const fn is(self, mutability: Mutability) -> Self {
        Self { mutability, ..self }
    }

    const fn required(self) -> Self {
        Self { is_required: true, ..self }
    }

    const fn case_exact(self) -> Self {
        Self { is_case_exact: true, ..self }
    }

    const fn address(self) -> Self {
        Self { is_address: true, ..self }
    }

    const fn such_as(self, canonical_values: &'static [&'static str]) -> Self {
        Self { canonical_values, ..self }
    }
}

/// An optional text that clients can write.
const fn attribute(name: &'static str, description: &'static str) -> Attribute {
    Attribute {
        name,
        description,
        kind: Kind::Text,
        mutability: Mutability::ReadWrite,
        is_required: false,
        is_case_exact: false,
        is_address: false,
        canonical_values: &[],
    }
}

const fn read_only(name: &'static str, description: &'static str) -> Attribute {
    attribute(name, description).is(Mutability::ReadOnly)
}

/// All resources have these, and no schema lists them (RFC 7643, section 3.1).
const COMMON_ATTRIBUTES: &[Attribute] = &[
    read_only("id", "").case_exact(),
    attribute("externalId", "").case_exact(),
    read_only("meta", "").of(Kind::Complex(&[
        read_only("resourceType", ""),
        read_only("created", "").of(Kind::DateTime),
        read_only("lastModified", "").of(Kind::DateTime),
        read_only("location", ""),
        read_only("version", "").case_exact(),
    ])),
];

const PRIMARY: Attribute = attribute("primary", "Whether this is the preferred value.").of(Kind::Boolean);

const USER_ATTRIBUTES: &[Attribute] = &[
    attribute("userName", "The unique name of the user in the directory.").required().address(),
    attribute("name", "The parts of the user's name.").of(Kind::Complex(&[
        attribute("formatted", "The full name."),
        attribute("familyName", "The last name."),
        attribute("givenName", "The first name."),
        attribute("middleName", "The middle names."),
        attribute("honorificPrefix", "Titles before the name."),
        attribute("honorificSuffix", "Titles after the name."),
    ])),
    attribute("displayName", "The name to display."),
    attribute("nickName", "The casual name."),
    attribute("title", "The job title."),
    attribute("preferredLanguage", "The preferred language, such as en-US."),
    attribute("locale", "The locale for dates and numbers."),
    attribute("timezone", "The time zone, such as Europe/Berlin."),
    attribute("active", "False disables the user and revokes all sessions.").of(Kind::Boolean),
    attribute("password", "Ignored unless the directory may set passwords.")
        .is(Mutability::WriteOnly)
        .case_exact(),
    attribute("emails", "Email addresses. The primary one, or else the first, is used for sign-in.").of(
        Kind::List(&[
            attribute("value", "The email address.").address(),
            attribute("type", "What it is used for.").such_as(&["work", "home", "other"]),
            PRIMARY,
        ]),
    ),
    attribute("phoneNumbers", "Phone numbers.").of(Kind::List(&[
        attribute("value", "The phone number."),
        attribute("type", "What it is used for.")
            .such_as(&["work", "home", "mobile", "fax", "pager", "other"]),
        PRIMARY,
    ])),
    read_only("groups", "The groups that the user is a direct member of.").of(Kind::List(&[
        read_only("value", "The ID of the group.").case_exact(),
        read_only("$ref", "The URL of the group.").of(Kind::Reference("Group")),
        read_only("display", "The name of the group."),
    ])),
];

const ENTERPRISE_ATTRIBUTES: &[Attribute] = &[
    attribute("employeeNumber", "The employee number."),
    attribute("costCenter", "The cost center."),
    attribute("organization", "The organization."),
    attribute("division", "The division."),
    attribute("department", "The department."),
    attribute("manager", "The user's manager.").of(Kind::Complex(&[attribute(
        "value",
        "The ID of the manager.",
    )
    .case_exact()])),
];

pub(crate) const MEMBERS: Attribute = attribute("members", "The users in the group.").of(Kind::List(&[
    attribute("value", "The ID of the user.").is(Mutability::Immutable).case_exact(),
    attribute("$ref", "The URL of the user.").is(Mutability::Immutable).of(Kind::Reference("User")),
    attribute("type", "The resource type of the member.").is(Mutability::Immutable).such_as(&["User"]),
]));

const GROUP_ATTRIBUTES: &[Attribute] =
    &[attribute("displayName", "The unique name of the group.").required(), MEMBERS];
