//! Tests of watched fields and of the saving.
use crate::config::Rule;
use crate::effects::watched::{Saved, SavedUrgent, Urgent};
use crate::io::Event;
use crate::test_parts::TestParts;
use crate::time::Duration;

#[test]
fn a_field_requests_what_its_type_says_and_only_for_a_change() {
    let mut it = TestParts::new(Rule::AssumeDead);
    Saved::new(1).set(2, &mut it.fx);
    assert_eq!(it.take_effects(), (true, false));
    Urgent::new(1).set(2, &mut it.fx);
    assert_eq!(it.take_effects(), (false, true));
    assert!(!SavedUrgent::new(1).set(1, &mut it.fx));
    assert_eq!(it.take_effects(), (false, false));
}

#[test]
fn only_a_significant_update_has_an_effect() {
    let mut it = TestParts::new(Rule::AssumeDead);
    let mut field = SavedUrgent::new(1);
    for (value, is_significant) in [(2, false), (0, true)] {
        field.update(|count| *count > 0, |count| *count = value, &mut it.fx);
        assert_eq!((field.get(), it.take_effects()), (value, (is_significant, is_significant)));
    }
}

#[test]
fn a_failed_save_is_retried_later_and_reported_once() {
    let mut it = TestParts::new(Rule::AssumeDead);
    it.fx.save_if(true);
    for _ in 0..2 {
        assert!(it.fx.begin_save(it.now));
        it.fx.fail_save(it.now + Duration::from_millis(10));
        assert!(!it.fx.begin_save(it.now));
        it.advance(10);
    }
    assert_eq!(it.take_events(), [Event::NotRemembered]);
}
