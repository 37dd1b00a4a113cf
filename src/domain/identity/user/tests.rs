use super::*;
use crate::testing::MemoryRows;

#[test]
fn a_page_leaves_the_deleted_out_and_is_full_while_there_are_more() {
    let (mut rows, account) = (MemoryRows::default(), AccountId::DEFAULT);
    let id = |number| UserId::new(uuid::Uuid::from_u128(number));
    for number in 1..=9 {
        let user = User {
            id: id(number),
            is_root: false,
            name: None,
            email: None,
            first_name: None,
            last_name: None,
            status: if [2, 3, 4, 9].contains(&number) { UserStatus::Deleted } else { UserStatus::Disabled },
            epoch: 0,
            created_at: Timestamp(1),
            updated_at: Timestamp(1),
        };
        save(&mut rows, account, &user).unwrap();
    }
    let there = [1, 5, 6, 7, 8];
    for limit in 0..=9 {
        for after in 0..=9 {
            let page = list(&rows, account, (after > 0).then(|| id(after)), limit).unwrap();
            let expected = there.iter().filter(|number| **number > after).take(limit);
            let expected: Vec<_> = expected.map(|number| id(*number)).collect();
            assert_eq!(
                page.iter().map(|user| user.value.id).collect::<Vec<_>>(),
                expected,
                "{limit} {after}"
            );
        }
    }
}
#[test]
fn an_empty_name_takes_the_name_away_and_none_leaves_it() {
    let (mut rows, account) = (MemoryRows::default(), AccountId::DEFAULT);
    let id = UserId::new(uuid::Uuid::from_u128(1));
    let label = |text: &str| Some(Label::parse(text).unwrap());
    let user = User {
        id,
        is_root: false,
        name: None,
        email: None,
        first_name: label("Ada"),
        last_name: label("King"),
        status: UserStatus::Active,
        epoch: 0,
        created_at: Timestamp(1),
        updated_at: Timestamp(1),
    };
    save(&mut rows, account, &user).unwrap();
    let (caller, origin) = (crate::authority::Caller::System, crate::Origin::default());
    let at = Timestamp(2);
    let mut context = Context {
        rows: &mut rows,
        level: crate::level::LEVEL,
        account,
        at,
        revision: 1,
        caller: &caller,
        origin: &origin,
        address: None,
    };
    let changes = UserChanges { first_name: label(""), ..UserChanges::default() };
    assert_eq!(update(&mut context, id, &changes), Ok(Reply::Changed(true)));
    let user = find(&rows, account, id).unwrap().unwrap().value;
    assert_eq!((user.first_name, user.last_name), (None, label("King")));
}
