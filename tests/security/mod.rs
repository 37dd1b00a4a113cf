//! Attacks, each named after the row of the checklist that it is about.

mod canaries;
mod guessing;
mod passwords;
mod races;
mod slow;
mod storm;
mod strangers;
mod swaps;
mod tokens;
