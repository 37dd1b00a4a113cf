//! An allocator that counts the memory of each thread, so that a request can have a memory limit.
//!
//! # Why a crate of its own
//! An allocator requires `unsafe`, which all other crates forbid. This one passes each call on unchanged, and touches no pointer.

#[cfg(not(feature = "jemalloc"))]
use std::alloc::System as Inner;
use std::alloc::{GlobalAlloc, Layout};
use std::cell::Cell;

#[cfg(feature = "jemalloc")]
use tikv_jemallocator::Jemalloc as Inner;

/// The `#[global_allocator]` of every program that runs a node. Without it, [`thread_balance`] stays 0.
#[derive(Debug)]
pub struct CountingAllocator;

thread_local! {
    // Constant and without a destructor, so an access never allocates or fails.
    static BALANCE: Cell<isize> = const { Cell::new(0) };
}

/// The bytes that this thread has allocated, minus those that it has freed. It wraps around, so use only differences.
#[must_use]
pub fn thread_balance() -> isize {
    BALANCE.get()
}

fn count_bytes(allocated: usize, freed: usize) {
    BALANCE.set(BALANCE.get().wrapping_add_unsigned(allocated).wrapping_sub_unsigned(freed));
}

// SAFETY: `Inner` keeps the contract, and counting neither allocates nor unwinds.
unsafe impl GlobalAlloc for CountingAllocator {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        count_bytes(layout.size(), 0);
        // SAFETY: These are the caller's arguments.
        unsafe { Inner.alloc(layout) }
    }

    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        count_bytes(layout.size(), 0);
        // SAFETY: These are the caller's arguments.
        unsafe { Inner.alloc_zeroed(layout) }
    }

    unsafe fn realloc(&self, block: *mut u8, layout: Layout, new_size: usize) -> *mut u8 {
        count_bytes(new_size, layout.size());
        // SAFETY: These are the caller's arguments, and `Inner` has allocated the block.
        unsafe { Inner.realloc(block, layout, new_size) }
    }

    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        count_bytes(0, layout.size());
        // SAFETY: These are the caller's arguments, and `Inner` has allocated the block.
        unsafe { Inner.dealloc(block, layout) }
    }
}

#[cfg(test)]
mod tests {
    use std::hint::black_box;

    use super::*;

    #[global_allocator]
    static ALLOCATOR: CountingAllocator = CountingAllocator;

    #[test]
    fn the_balance_follows_every_kind_of_call() {
        let before = thread_balance();
        let zeroed = black_box(vec![0_u8; 100]);
        let mut growing = black_box(Vec::<u8>::with_capacity(20));
        assert_eq!(thread_balance() - before, 120);

        growing.reserve_exact(3_000);
        assert_eq!(thread_balance() - before, 3_100);

        drop(black_box((zeroed, growing)));
        assert_eq!(thread_balance(), before);
    }
}
