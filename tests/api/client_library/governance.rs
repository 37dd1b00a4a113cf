//! The methods for access requests and access reviews.

use std::time::{Duration, UNIX_EPOCH};

use conclave_client::Session;
use conclave_client::native::{
    AccessRequestFilter, AccessReview, AccessReviews, Account, Audience, AudienceFilter, EligibleUsers,
    Export, GroupRequests, NewAccessReview, NewGroup, NewUser, Principal, ReviewDecision, ReviewItemDecision,
    ReviewItemFilter,
};
use sha2::{Digest, Sha256};
use support::harness::PASSWORD;

const HOUR: Duration = Duration::from_hours(1);

pub(super) async fn call_all(account: &Account) {
    let groups = account.groups();
    let user = account.users().create(&NewUser::named("requester", PASSWORD)).await.unwrap().value.id;
    let team = groups.create(&NewGroup::named("Reviewed")).await.unwrap().value.id;
    let wanted = groups.create(&NewGroup::named("Wanted")).await.unwrap().value.id;
    groups.add(team, &Principal::user(user)).await.unwrap();

    let mut settings = GroupRequests::new(EligibleUsers::Groups(vec![team.to_string()]), HOUR);
    settings.approval = false;
    groups.set_requests(wanted, Some(&settings)).await.unwrap();
    assert_eq!(groups.requests(wanted).await.unwrap().value.requests, Some(settings));
    let audience = Audience::Group(wanted.to_string());
    let listed = account.effective_access().users(&audience, &AudienceFilter::default()).all().await.unwrap();
    assert!(listed[0].eligible && listed[0].paths[0].steps[1].eligible);

    for settings in [None, Some(GroupRequests::new(EligibleUsers::Everyone, HOUR))] {
        assert_eq!(groups.set_requests(wanted, settings.as_ref()).await.unwrap().value.requests, settings);
    }
    Box::pin(request_and_decide(account)).await;
    Box::pin(review_and_repeat(&account.access_reviews())).await;

    groups.delete(wanted).await.unwrap();
    groups.delete(team).await.unwrap();
    account.users().delete(user).await.unwrap();
}

async fn request_and_decide(account: &Account) {
    let tokens = account.sign_in("requester", PASSWORD).await.unwrap().value;
    let own = Session::new(account.client(), tokens).account().access_requests();
    let all = account.access_requests();
    assert_eq!(own.requestable_groups(None).await.unwrap().items[0].name, "Wanted");

    let first = own.create("Wanted", "Curiosity", HOUR).await.unwrap().value.id;
    assert_eq!(all.deny(first, Some("No")).await.unwrap().comment.as_deref(), Some("No"));

    let second = own.create("Wanted", "Incident", HOUR).await.unwrap().value.id;
    let mut filter = AccessRequestFilter::default();
    filter.decidable = true;
    assert_eq!(all.list(&filter).all().await.unwrap().len(), 1);
    assert!(read_file(all.export(&filter).await.unwrap()).await.contains("Incident"));
    assert_eq!(all.get(second).await.unwrap().value.briefing.unwrap().earlier_requests[0].id, first);

    assert!(all.approve(second, Some(HOUR / 2), None).await.unwrap().active);
    assert!(!own.cancel(second).await.unwrap().active);
}

async fn review_and_repeat(reviews: &AccessReviews) {
    let mut new = NewAccessReview::new("Q1", UNIX_EPOCH + Duration::from_secs(4_102_444_799));
    new.groups.push("Reviewed".to_owned());
    let id = reviews.create(&new).await.unwrap().value.id;
    await_state(reviews, &id, "open").await;
    assert_eq!(reviews.list_mine().all().await.unwrap()[0].progress.open, 1);

    let filter = ReviewItemFilter::default();
    let item = reviews.items(&id, &filter).all().await.unwrap().remove(0);
    let removal = [ReviewItemDecision::new(&item.id, ReviewDecision::Remove)];
    let keeping = [ReviewItemDecision::new(&item.id, ReviewDecision::Keep)];
    assert_eq!(reviews.preview(&id, &removal).await.unwrap().items[0].state, "removed");
    assert_eq!(reviews.decide(&id, &keeping).await.unwrap().items[0].state, "kept");

    reviews.close(&id).await.unwrap();
    let closed = await_state(reviews, &id, "closed").await;
    let evidence = read_file(reviews.evidence(&id).await.unwrap()).await;
    assert_eq!(closed.sha256, Some(conclave::app::record::hex(&Sha256::digest(evidence))));
    assert!(read_file(reviews.export_items(&id, &filter).await.unwrap()).await.contains("requester"));

    let next = reviews.repeat(&id, None, Some(new.due_at)).await.unwrap().value;
    await_state(reviews, &next.id, "open").await;
    reviews.close(&next.id).await.unwrap();
    await_state(reviews, &next.id, "closed").await;
    assert_eq!((next.groups, reviews.list().all().await.unwrap().len()), (closed.groups, 2));
}

async fn await_state(reviews: &AccessReviews, id: &str, state: &str) -> AccessReview {
    let reached = async {
        loop {
            let review = reviews.get(id).await.unwrap().value;
            if review.state == state {
                return review;
            }
        }
    };
    tokio::time::timeout(Duration::from_mins(1), reached).await.expect(state)
}

async fn read_file(mut export: Export) -> String {
    let mut bytes = Vec::new();
    while let Some(part) = export.next_part().await.unwrap() {
        bytes.extend_from_slice(&part);
    }
    String::from_utf8(bytes).unwrap()
}
