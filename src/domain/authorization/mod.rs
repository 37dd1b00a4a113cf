//! What a principal may do: roles and their members, bindings on resources, delegation, access policies and the decision
//! itself.

pub mod access_policy;
pub mod authority;
pub mod binding;
pub mod condition;
pub mod decision;
pub mod delegation;
pub mod effective;
pub mod membership;
pub mod resource;
pub mod role;
pub mod workflow;
