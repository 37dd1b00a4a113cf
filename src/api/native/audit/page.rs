//! A page of an audit log, with what a client requires to poll for more.

use std::marker::PhantomData;

use serde::Serialize;
use utoipa::{PartialSchema, ToSchema};
use warp::http::StatusCode;
use warp::reply::Response;

use crate::app::audit_polls::Interruption;
use crate::docs::Contract;
use crate::handler::Output;
use crate::reply;

/// A page of an audit log.
#[derive(Serialize, ToSchema)]
pub(super) struct AuditPage<T> {
    /// The items on this page.
    pub(super) items: Vec<T>,
    /// The cursor of the next page; missing on the last.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub(super) next: Option<String>,
    /// The `cursor` with which to poll for more, also on the last page. It detects a restore and expired records. Missing with
    /// `order=desc` or `until`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub(super) resume: Option<String>,
    /// Only if the cluster was restored or recovered since your last page. This page has no records then.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub(super) reset: Option<AuditReset>,
    /// Only if records have expired before you read them. This page has no records then.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub(super) gap: Option<AuditGap>,
}

/// A restore or recovery of the cluster.
#[derive(Serialize, ToSchema)]
pub(super) struct AuditReset {
    /// The sequence number after which the next page begins. Later records that you have read may be undone.
    after: u64,
}

/// Records that have expired.
#[derive(Serialize, ToSchema)]
pub(super) struct AuditGap {
    /// The sequence number of the last record that you have.
    after: u64,
    /// The sequence number of the oldest record, with which the next page begins.
    oldest: u64,
}

/// The response with an [`AuditPage`].
pub(super) struct AuditListed<T>(Response, PhantomData<fn(T)>);

impl<T> AuditPage<T> {
    /// `items` has the notice, if the format has one.
    pub(super) fn interrupted(by: Interruption, items: Vec<T>, resume: String) -> Self {
        let (reset, gap) = match by {
            Interruption::Reset { after, .. } => (Some(AuditReset { after }), None),
            Interruption::Gap { after, oldest } => (None, Some(AuditGap { after, oldest })),
        };
        Self { items, next: Some(reply::cursor(by.continues_after())), resume: Some(resume), reset, gap }
    }
}

impl<T: Serialize> AuditListed<T> {
    pub(super) fn new(revision: u64, page: &AuditPage<T>) -> Self {
        Self(reply::at(revision, StatusCode::OK, page), PhantomData)
    }
}

impl<T: ToSchema> Output for AuditListed<T> {
    fn into_response(self) -> Response {
        self.0
    }

    fn describe(contract: &mut Contract) {
        contract.add_schema::<AuditReset>();
        contract.add_schema::<AuditGap>();
        contract.set_page_response_with::<T>(AuditPage::<T>::schema());
    }
}
