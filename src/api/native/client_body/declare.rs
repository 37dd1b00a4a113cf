//! The macro `client_fields!`, which declares a setting of a client once: for both request types, for the conversion into what
//! the log records, and for the OpenAPI specification.

use std::borrow::Borrow;
use std::ops::RangeInclusive;

use crate::domain::openid::client::{ClientSetting, MAX_ENTRIES};
use crate::http::Patch;
use crate::http::problem::Problem;
use crate::native::references::Names;

/// Declares `ClientRequest` and `ClientPatch`. The members in the two structs are those that differ between them. All others
/// are in one of three sections:
///
/// | section | `null` in a patch | left out of a new client |
/// |---|---|---|
/// | `lists` | changes nothing | the list is empty |
/// | `required` | is rejected | the default applies |
/// | `optional` | removes the value, so that the setting gets `None` | the default applies |
///
/// A member is `name: Type, bounds, parser => setting;`. The parser gets the value and a [`Member`], and `setting` turns its
/// result into a [`ClientSetting`]. Lists hold strings and need no type; required members need no bounds and no parser. An
/// optional member that ends after its type is left to `parse_settings`.
///
/// Types are matched as words, because the derive of `ToSchema` reads their names.
macro_rules! client_fields {
    (
        $(#[$($new_attribute:tt)*])* struct ClientRequest { $($new_members:tt)* }
        $(#[$($patch_attribute:tt)*])* struct ClientPatch { $($patch_members:tt)* }
        lists { $(
            $(#[$($list_attribute:tt)*])*
            $list:ident, $list_bounds:expr, $list_parser:expr => $list_setting:expr;
        )* }
        required { $(
            $(#[$($required_attribute:tt)*])*
            $required:ident: $required_type:ident => $required_setting:expr;
        )* }
        optional { $(
            $(#[$($optional_attribute:tt)*])*
            $optional:ident: $optional_type:ident $(<$item_type:ident>)?
                $(, $optional_bounds:expr, $optional_parser:expr => $optional_setting:expr)?;
        )* }
    ) => {
        $(#[$($new_attribute)*])*
        #[derive(Deserialize, ToSchema)]
        #[schema(as = NewClient)]
        #[serde(deny_unknown_fields)]
        pub(in crate::native) struct ClientRequest {
            $($new_members)*
            $(
                $(#[$($list_attribute)*])*
                #[serde(default, deserialize_with = "crate::http::json::or_default")]
                $list: Vec<String>,
            )*
            $($(#[$($required_attribute)*])* $required: Option<$required_type>,)*
            $($(#[$($optional_attribute)*])* $optional: Option<$optional_type $(<$item_type>)?>,)*
        }

        $(#[$($patch_attribute)*])*
        #[derive(Default, Deserialize, ToSchema)]
        #[serde(deny_unknown_fields)]
        pub(in crate::native) struct ClientPatch {
            $($patch_members)*
            $($(#[$($list_attribute)*])* $list: Option<Vec<String>>,)*
            $(
                $(#[$($required_attribute)*])*
                #[serde(default)]
                #[schema(value_type = $required_type)]
                $required: Patch<$required_type>,
            )*
            $(
                $(#[$($optional_attribute)*])*
                #[serde(default)]
                #[schema(value_type = Option<$optional_type $(<$item_type>)?>)]
                pub(super) $optional: Patch<$optional_type $(<$item_type>)?>,
            )*
        }

        impl ClientRequest {
            /// Moves the members of the three sections into a patch of an empty client.
            fn take_declared(&mut self) -> ClientPatch {
                ClientPatch {
                    $($list: Some(std::mem::take(&mut self.$list)),)*
                    $($required: self.$required.take().map_or(Patch::Keep, Patch::Set),)*
                    $($optional: self.$optional.take().map_or(Patch::Keep, Patch::Set),)*
                    ..ClientPatch::default()
                }
            }
        }

        impl ClientPatch {
            /// Takes the members that declare their setting out of the patch, and converts them.
            pub(super) fn take_settings(&mut self, context: Context<'_>) -> Result<Vec<ClientSetting>, Problem> {
                let settings = [
                    $(
                        Member::new(stringify!($list), $list_bounds, context)
                            .convert_list(self.$list.take(), $list_parser, $list_setting)?,
                    )*
                    $(std::mem::take(&mut self.$required).kept(stringify!($required))?.map($required_setting),)*
                    $($(
                        Member::new(stringify!($optional), $optional_bounds, context)
                            .convert_optional(std::mem::take(&mut self.$optional), $optional_parser, $optional_setting)?,
                    )?)*
                ];
                Ok(settings.into_iter().flatten().collect())
            }
        }

        /// The bounds of each member that declares some.
        pub(crate) const CLIENT_BOUNDS: &[(&str, Bounds)] = &[
            $((stringify!($list), $list_bounds),)*
            $($((stringify!($optional), $optional_bounds),)?)*
        ];
    };
}
pub(super) use client_fields;

/// What the OpenAPI specification says about the size of a member.
#[derive(Clone, Copy)]
pub(crate) struct Bounds {
    /// The rule for the value, or for each item of a list.
    pub(crate) shape: Shape,
    pub(crate) max_items: Option<usize>,
}

#[derive(Clone, Copy)]
pub(crate) enum Shape {
    Any,
    Label,
    Uri,
    Permission,
    /// A lifetime: its minimum and its maximum.
    Seconds(u64, u64),
}

/// What parsers need to know about the request.
#[derive(Clone, Copy)]
pub(super) struct Context<'r> {
    /// Whether the client has `allow_http`, or gets it by this request.
    pub(super) allows_http: bool,
    pub(super) names: Names<'r>,
}

/// The member that a parser reads.
pub(super) struct Member<'r> {
    pub(super) name: &'static str,
    bounds: Bounds,
    pub(super) context: Context<'r>,
}

impl Bounds {
    pub(super) const NONE: Self = Self::each(Shape::Any);

    pub(super) const fn each(shape: Shape) -> Self {
        Self { shape, max_items: None }
    }

    pub(super) const fn list(shape: Shape) -> Self {
        Self { shape, max_items: Some(MAX_ENTRIES) }
    }

    pub(super) const fn seconds(least: u64, most: u64) -> Self {
        Self::each(Shape::Seconds(least, most))
    }
}

impl<'r> Member<'r> {
    pub(super) const fn new(name: &'static str, bounds: Bounds, context: Context<'r>) -> Self {
        Self { name, bounds, context }
    }

    /// The numbers that its bounds allow.
    pub(super) const fn range(&self) -> RangeInclusive<u64> {
        match self.bounds.shape {
            Shape::Seconds(least, most) => least..=most,
            Shape::Any | Shape::Label | Shape::Uri | Shape::Permission => 0..=u64::MAX,
        }
    }

    pub(super) fn convert_list<P>(
        &self,
        list: Option<Vec<String>>,
        parse: impl FnOnce(&[String], &Self) -> Result<P, Problem>,
        setting: impl FnOnce(P) -> ClientSetting,
    ) -> Result<Option<ClientSetting>, Problem> {
        list.map(|list| parse(&list, self).map(setting)).transpose()
    }

    pub(super) fn convert_optional<T: Borrow<V>, V: ?Sized, P>(
        &self,
        patch: Patch<T>,
        parse: impl FnOnce(&V, &Self) -> Result<P, Problem>,
        setting: impl FnOnce(Option<P>) -> ClientSetting,
    ) -> Result<Option<ClientSetting>, Problem> {
        Ok(match patch {
            Patch::Keep => None,
            Patch::Remove => Some(setting(None)),
            Patch::Set(value) => Some(setting(Some(parse(value.borrow(), self)?))),
        })
    }
}
