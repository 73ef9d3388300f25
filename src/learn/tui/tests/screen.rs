//! Screenshots, and the help.

use ratatui::crossterm::event::KeyCode;
use ratatui::style::Color;

use super::session::Visitor;
use super::stage::resize;
use super::styles::picture;
use super::{CHAPTER, assert_drawn, draw, go, key, play, screen, settle, type_keys};
use crate::tui::Model;
use crate::tui::keys::KEYMAP;
use crate::tui::theme::{Depth, Palette, Theme};
use engine::base::Lang;
use testkit::sweep;

/// Returns the player just after a failover.
fn after_failover(size: (u16, u16), depth: Depth) -> Model {
    let mut model = play(CHAPTER);
    model.theme = Theme::new(depth);
    resize(&mut model, size);
    go(&mut model, 30_000);
    model
}

#[test]
fn each_figure_in_both_languages() {
    for (lang, size, depth) in
        [(Lang::En, (80, 24), Depth::Sixteen), (Lang::Zh, (100, 30), Depth::Mono)]
    {
        let mut model = after_failover(size, depth);
        let _language = lang.enter();
        let mut pictures = Vec::new();
        for figure in model.figures() {
            model.show_figure(figure);
            settle(&mut model);
            pictures.push(if lang == Lang::En { picture(&draw(&model)) } else { screen(&model) });
        }
        insta::assert_snapshot!(format!("figures_{}", lang.name()), pictures.join("\n\n"));
    }
}

#[test]
fn one_help_screen_shows_all_shortcuts() {
    // A wide character is followed by an empty cell.
    let squeezed = |text: &str| text.replace(' ', "");
    for lang in Lang::ALL {
        let _language = lang.enter();
        let mut user = Visitor::new((80, 24));
        let in_sandbox = user.type_in("?").screen();
        user.press(KeyCode::Esc).press(KeyCode::Enter);
        assert_ne!(user.screen(), in_sandbox);
        for help in [in_sandbox, user.type_in("?").screen()] {
            for shortcut in KEYMAP {
                let row = shortcut.key_names() + shortcut.help.get();
                assert!(squeezed(&help).contains(&squeezed(&row)), "no {row}:\n{help}");
            }
        }
    }
    let shortcuts: usize = KEYMAP.iter().map(|shortcut| shortcut.keys.len()).sum();
    assert!(shortcuts <= 35, "{shortcuts}");
}

#[test]
fn the_help_scrolls_on_a_small_screen_and_leads_to_the_glossary() {
    let mut model = after_failover((60, 18), Depth::Mono);
    type_keys(&mut model, "?");
    assert!(!screen(&model).contains("or quit"));
    key(&mut model, KeyCode::PageDown);
    key(&mut model, KeyCode::PageDown);
    assert!(screen(&model).contains("or quit"), "{}", screen(&model));
    type_keys(&mut model, "?");
    assert!(screen(&model).contains("Glossary"), "{}", screen(&model));
}

/// Returns the colours of every figure, and of the help.
fn colours(model: &mut Model) -> Vec<Color> {
    let mut colours = Vec::new();
    for keys in ["\t", "\t", "\t", "\t", "\t", "?", "\u{1b}"] {
        type_keys(model, keys);
        colours.extend(draw(model).content.iter().flat_map(|cell| [cell.fg, cell.bg]));
    }
    colours
}

#[test]
fn a_screen_without_colours_uses_none_at_any_size() {
    let mut model = after_failover((80, 24), Depth::Mono);
    for size in [(60, 18), (73, 21), (99, 33), (150, 35), (260, 100)] {
        resize(&mut model, size);
        assert!(colours(&mut model).iter().all(|colour| *colour == Color::Reset), "{size:?}");
    }
}

fn has_hue(colour: Color) -> bool {
    let Color::Rgb(red, green, blue) = colour else { return false };
    red.max(green).max(blue) - red.min(green).min(blue) > 15
}

#[test]
fn the_palette_of_brightness_has_no_hue() {
    let mut model = after_failover((100, 36), Depth::True);
    assert!(colours(&mut model).into_iter().any(has_hue));
    model.theme = model.theme.with(Palette::Brightness);
    assert!(!colours(&mut model).into_iter().any(has_hue));
}

#[test]
fn asks_for_a_larger_terminal() {
    let mut model = after_failover((80, 24), Depth::True);
    for size in [(59, 24), (80, 17)] {
        resize(&mut model, size);
        assert!(screen(&model).contains("needs 60 x 18"), "{size:?}: {}", screen(&model));
    }
    resize(&mut model, (60, 18));
    assert!(screen(&model).contains("Hash slots"), "{}", screen(&model));
}

#[test]
fn popups_and_the_search_draw_at_every_size() {
    let mut model = after_failover((80, 24), Depth::Indexed);
    type_keys(&mut model, "\t");
    for width in sweep::every(4, (60..260).step_by(31)) {
        for height in (18..110).step_by(13) {
            resize(&mut model, (width, height));
            let plain = screen(&model);
            assert_drawn((width, height), &plain);
            for keys in ["?", "??", "/vote"] {
                type_keys(&mut model, keys);
                assert_ne!(screen(&model), plain, "{keys} at {width} x {height}");
                key(&mut model, KeyCode::Esc);
            }
            assert_eq!(screen(&model), plain, "{width} x {height} after Esc");
        }
    }
}

#[test]
fn svg_pictures_are_reproducible_and_complete() {
    let model = after_failover((120, 36), Depth::True);
    let drawing = crate::tui::picture::picture(&model);
    assert_eq!(drawing, crate::tui::picture::picture(&model));
    assert!(drawing.starts_with("<svg ") && drawing.ends_with("</svg>\n"));
    let mut texts = drawing.lines().filter(|line| line.starts_with("<text "));
    assert!(texts.any(|text| text.contains("replaced")), "its words are text");
    assert!(drawing.contains("#56b4e9"), "its colours are the palette's");
}
