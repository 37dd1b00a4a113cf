//! The macro `field_types!`, which declares each field type together with its schema.

/// An entry is the name of a type and its JSON Schema keywords; `type` is `string` by default. Texts wrap a `String`. Secrets
/// wrap a `Secret<String>`, and cannot be printed or serialized.
macro_rules! field_types {
    (
        texts { $($(#[$text_doc:meta])* $text:ident $text_keywords:tt)* }
        secrets { $($(#[$secret_doc:meta])* $secret:ident $secret_keywords:tt)* }
    ) => {
        $(
            $(#[$text_doc])*
            #[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
            #[serde(transparent)]
            pub struct $text(String);

            impl $text {
                pub fn new(value: impl std::fmt::Display) -> Self {
                    Self(value.to_string())
                }

                pub fn as_str(&self) -> &str {
                    &self.0
                }
            }

            impl std::fmt::Display for $text {
                fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                    f.pad(&self.0)
                }
            }

            field_types!(@wrapper $text, String, str);
        )*

        $(
            $(#[$secret_doc])*
            #[derive(serde::Deserialize)]
            #[serde(transparent)]
            pub struct $secret(Secret<String>);

            field_types!(@wrapper $secret, Secret<String>, Secret<String>);
        )*

        fn find_keywords(field_type: &str) -> Option<serde_json::Value> {
            match field_type {
                $(stringify!($text) => Some(serde_json::json!($text_keywords)),)*
                $(stringify!($secret) => Some(serde_json::json!($secret_keywords)),)*
                _ => None,
            }
        }
    };

    (@wrapper $name:ident, $inner:ty, $target:ty) => {
        impl std::ops::Deref for $name {
            type Target = $target;

            fn deref(&self) -> &$target {
                &self.0
            }
        }

        impl From<$name> for $inner {
            fn from(field: $name) -> Self {
                field.0
            }
        }

        impl utoipa::PartialSchema for $name {
            fn schema() -> utoipa::openapi::RefOr<utoipa::openapi::Schema> {
                utoipa::openapi::Ref::from_schema_name(<Self as utoipa::ToSchema>::name()).into()
            }
        }

        impl utoipa::ToSchema for $name {
            fn name() -> std::borrow::Cow<'static, str> {
                schema::name_field_type(stringify!($name))
            }
        }
    };
}
pub(super) use field_types;
