//! The parameters that a typed handler can have after its caller.

use std::marker::PhantomData;

use serde::de::DeserializeOwned;
use utoipa::{IntoParams, ToSchema};

use crate::Api;
use crate::call::Call;
use crate::docs::Contract;
use crate::http::problem::Problem;

/// A parameter of a typed handler.
pub(crate) trait Input<'r> {
    /// How many of the route's arguments it takes.
    const ARGUMENTS: usize = 0;

    fn extract(source: &mut InputSource<'r, '_>) -> Self;

    fn describe(_contract: &mut Contract) {}
}

/// The request, and the arguments of its route that no input has taken yet.
pub(crate) struct InputSource<'r, 'a> {
    pub(super) api: &'r Api,
    pub(super) call: &'r Call,
    pub(super) arguments: &'a [&'r str],
}

impl<'r> Input<'r> for &'r Api {
    fn extract(source: &mut InputSource<'r, '_>) -> Self {
        source.api
    }
}

/// For headers and the context. A body or query that is read from here would be missing in the specification.
impl<'r> Input<'r> for &'r Call {
    fn extract(source: &mut InputSource<'r, '_>) -> Self {
        source.call
    }
}

/// The next argument of the route: a parameter of the path, or a fixed text.
impl<'r> Input<'r> for &'r str {
    const ARGUMENTS: usize = 1;

    fn extract(source: &mut InputSource<'r, '_>) -> Self {
        source.arguments.split_off_first().copied().unwrap_or_default()
    }
}

/// Declares an input that the method `$parse` of [`Call`] reads, and the method `$describe` of [`Contract`] describes.
macro_rules! parsed_input {
    ($(#[$doc:meta])* $name:ident<T: $($bound:ident),+>, $parse:ident, $describe:ident) => {
        $(#[$doc])*
        pub(crate) struct $name<'r, T>(&'r Call, PhantomData<fn() -> T>);

        impl<T: DeserializeOwned $(+ $bound)+> $name<'_, T> {
            pub(crate) fn parse(&self) -> Result<T, Problem> {
                self.0.$parse()
            }
        }

        impl<'r, T: DeserializeOwned $(+ $bound)+> Input<'r> for $name<'r, T> {
            fn extract(source: &mut InputSource<'r, '_>) -> Self {
                Self(source.call, PhantomData)
            }

            fn describe(contract: &mut Contract) {
                contract.$describe::<T>();
            }
        }
    };
}

parsed_input! {
    /// A JSON body.
    Json<T: ToSchema>, json, set_body
}

parsed_input! {
    /// A JSON body that is the default of `T` if it is missing.
    OptionalJson<T: ToSchema, Default>, json_or_default, set_optional_body
}

parsed_input! {
    /// The same, where the published specification requires the body. Not for new routes.
    LenientJson<T: ToSchema, Default>, json_or_default, set_body
}

parsed_input! {
    /// A JSON body, which OAuth clients may send as a form.
    JsonOrForm<T: ToSchema>, json_or_form, set_body
}

parsed_input! {
    /// The query.
    Query<T: IntoParams>, query, set_query
}

impl<T> Query<'_, T> {
    /// Whether the query has this parameter with an empty value, which `parse` treats as missing.
    pub(crate) fn leaves_empty(&self, name: &str) -> bool {
        self.0.leaves_empty(name)
    }
}
