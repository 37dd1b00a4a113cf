//! Typed handlers: the signature of a handler is the contract of its route.
//!
//! ```text
//! route!(PATCH "/v1/accounts/{account}/groups/{group}" => update_group, group)
//!
//! async fn update_group(by: Writer<WriteGroups>, group: &str, body: Json<'_, GroupPatch>)
//!     -> Result<Tagged<GroupView>, Problem>
//! ```
//!
//! The first parameter is the caller, an [`Authorized`] type. Each other one is an [`Input`], and the result is an
//! [`Output`]. The same types serve the request and describe it in the OpenAPI specification.
//!
//! # Why the handler parses
//! [`Json`] and [`Query`] are parsed where the handler calls `parse`. So the handler decides whether a request that is wrong
//! in two ways gets 400, 403 or 404.

mod input;
mod output;

use futures_util::future::BoxFuture;

pub(crate) use input::{Input, InputSource, Json, JsonOrForm, LenientJson, OptionalJson, Query};
pub(crate) use output::{
    Accepted, Added, Created, Issued, JsonOrCsv, Listed, NewOrExisting, NoContent, Output, RawResponse,
    Shown, Tagged, Unstamped,
};

use crate::access::Authorized;
use crate::call::Call;
use crate::docs::Contract;
use crate::http::problem::Problem;
use crate::routes::{Handler, Route, caller};
use crate::{Answer, Api};

/// An async function that can handle a request which lives for `'r`. `Parameters` is the tuple of its parameter types.
pub(crate) trait TypedHandler<'r, Parameters> {
    type Caller: Authorized;

    fn describe(contract: &mut Contract);

    /// Authorizes the caller, and runs the function. Its `&str` parameters get the `arguments`, in their order.
    fn handle<const N: usize>(
        self,
        api: &'r Api,
        call: &'r Call,
        arguments: [&'r str; N],
    ) -> BoxFuture<'r, Answer>;
}

macro_rules! impl_typed_handler {
    ($($input:ident),*) => {
        impl<'r, Function, Running, Caller, Success, $($input),*> TypedHandler<'r, (Caller, $($input,)*)> for Function
        where
            Function: FnOnce(Caller, $($input),*) -> Running + Send + 'r,
            Running: Future<Output = Result<Success, Problem>> + Send + 'r,
            Caller: Authorized + 'r,
            Success: Output,
            $($input: Input<'r>,)*
        {
            type Caller = Caller;

            fn describe(contract: &mut Contract) {
                $($input::describe(contract);)*
                Success::describe(contract);
            }

            #[allow(unused_mut, unused_variables, reason = "a handler may have no inputs")]
            fn handle<const N: usize>(self, api: &'r Api, call: &'r Call, arguments: [&'r str; N]) -> BoxFuture<'r, Answer> {
                const { assert!(N == 0 $(+ $input::ARGUMENTS)*, "the route must name one argument for each `&str`") };

                Box::pin(async move {
                    let caller = caller::<Caller>(api, call).await?;
                    let mut source = InputSource { api, call, arguments: &arguments };
                    let running = self(caller, $($input::extract(&mut source)),*);
                    running.await.map(Success::into_response)
                })
            }
        }
    };
}

impl_typed_handler!();
impl_typed_handler!(A);
impl_typed_handler!(A, B);
impl_typed_handler!(A, B, C);
impl_typed_handler!(A, B, C, D);
impl_typed_handler!(A, B, C, D, E);
impl_typed_handler!(A, B, C, D, E, F);

impl Route {
    /// The route of a typed handler, for `route!`. Only the type of the function is used here; `handler` calls it.
    pub(crate) fn typed<P, F: TypedHandler<'static, P>>(
        name: &'static str,
        _function: F,
        handler: Handler,
    ) -> Self {
        Self { describe: Some(F::describe), ..Self::new(name, F::Caller::ACCESS, handler) }
    }
}
