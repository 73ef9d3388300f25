//! Screenshots.

use ratatui::style::{Color, Modifier};
use slotscope::scenario::lesson::Lang;
use slotscope::trace::HostId;
use slotscope::tui::model::Details;
use slotscope::tui::panel::Panel;
use slotscope::tui::theme::{Depth, Palette, Theme};
use slotscope::tui::{Model, layout, picture as svg, press};
use slotscope::world::probe::view::Observer;

use super::{assert_drawn, draw, picture, rows, screen, settle, story, type_keys};
use crate::support::sweep;

/// Returns n3's view while it suspects n1.
fn suspected(size: (u16, u16), depth: Depth) -> Model {
    let mut m = story::at(4750, size, depth);
    m.observer = Observer::Node(HostId(2));
    m.shot = story::as_n3_sees_it();
    m
}

#[test]
fn the_screen_at_three_sizes() {
    for (w, h) in [(80, 24), (120, 40), (200, 60)] {
        let m = suspected((w, h), Depth::True);
        insta::assert_snapshot!(format!("suspected_{w}x{h}"), picture(&draw(&m)));
    }
}

#[test]
fn the_screen_and_its_menus_in_chinese() {
    for (w, h) in [(80, 24), (120, 40), (200, 60)] {
        let mut m = suspected((w, h), Depth::Mono);
        m.lang = Lang::Zh;
        insta::assert_snapshot!(format!("chinese_{w}x{h}"), screen(&m));
        for (key, name) in [('?', "help"), ('m', "panels")] {
            press(&mut m, key);
            let text = screen(&m);
            press(&mut m, '\u{1b}');
            if w == 120 {
                insta::assert_snapshot!(format!("chinese_{name}"), text);
            }
        }
    }
}

/// Only Redis terms and facts of the run remain in English.
#[test]
fn each_panel_in_chinese() {
    let mut pictures = Vec::new();
    for p in Panel::ALL {
        let mut m = panel(p, (100, 40), Depth::Mono);
        m.lang = Lang::Zh;
        m.expanded = true;
        pictures.push(screen(&m));
    }
    insta::assert_snapshot!("chinese_each_panel", pictures.join("\n"));
}

/// Returns a panel filled with made-up details.
fn panel(panel: Panel, size: (u16, u16), depth: Depth) -> Model {
    let mut m = suspected(size, depth);
    if panel == Panel::Votes {
        // There are no votes before the election.
        m = story::at(6000, size, depth);
        m.observer = Observer::Node(HostId(2));
    }
    m.node = 2;
    m.show_panel(panel);
    settle(&mut m);
    m.shot = story::as_n3_sees_it();
    let failovers = std::mem::take(&mut m.details.failovers);
    m.details = Details { failovers, ..story::details() };
    m
}

#[test]
fn each_panel_at_three_sizes() {
    for &p in Panel::ALL.iter().filter(|p| **p != Panel::Events) {
        for (w, h) in [(80, 24), (120, 40), (200, 60)] {
            let m = panel(p, (w, h), Depth::True);
            insta::assert_snapshot!(
                format!("{}_{w}x{h}", p.name().to_lowercase()),
                picture(&draw(&m))
            );
        }
    }
}

#[test]
fn panels_without_colours_use_none_at_any_size() {
    for p in Panel::ALL {
        for (w, h) in [(60, 18), (73, 21), (99, 33), (149, 34), (150, 35), (260, 100)] {
            let mut m = panel(p, (w, h), Depth::Mono);
            for expanded in [false, true] {
                m.expanded = expanded;
                let b = draw(&m);
                assert!(
                    b.content.iter().all(|c| c.fg == Color::Reset && c.bg == Color::Reset),
                    "{p:?}"
                );
            }
        }
    }
}

#[test]
fn sixteen_colours_and_menus() {
    let m = panel(Panel::Beliefs, (120, 40), Depth::Sixteen);
    insta::assert_snapshot!("beliefs_16_colours", picture(&draw(&m)));
    for (key, name) in [('m', "panels"), ('!', "acts"), ('P', "steps")] {
        let mut m = suspected((80, 24), Depth::Mono);
        press(&mut m, key);
        insta::assert_snapshot!(format!("{name}_80x24"), screen(&m));
    }
}

fn has_hue(colour: Color) -> bool {
    let Color::Rgb(red, green, blue) = colour else { return false };
    red.max(green).max(blue) - red.min(green).min(blue) > 15
}

/// The main panels without colours, with sixteen, and with brightness only.
#[test]
fn the_main_panels_in_every_colour_mode() {
    let modes = [
        ("no_colour", Theme::new(Depth::Mono)),
        ("16_colours", Theme::new(Depth::Sixteen)),
        ("brightness", Theme::new(Depth::True).with(Palette::Brightness)),
    ];
    for (name, theme) in modes {
        let mut pictures = Vec::new();
        for p in [Panel::Events, Panel::Beliefs, Panel::Topology, Panel::Votes] {
            let mut m = panel(p, (100, 36), theme.depth);
            m.theme = theme;
            let b = draw(&m);
            if theme.palette == Palette::Brightness {
                assert!(!b.content.iter().any(|c| has_hue(c.fg) || has_hue(c.bg)), "{p:?}");
            }
            pictures.push(picture(&b));
        }
        insta::assert_snapshot!(format!("modes_{name}"), pictures.join("\n"));
    }
}

#[test]
fn t_cycles_through_the_palettes() {
    let mut m = suspected((120, 40), Depth::True);
    let mut palettes = Vec::new();
    for _ in 0..3 {
        press(&mut m, 'T');
        assert!(m.note.as_ref().is_some_and(|n| n.starts_with("colours")), "{:?}", m.note);
        palettes.push(m.theme.palette);
    }
    assert_eq!(palettes, [Palette::Brightness, Palette::Plain, Palette::OkabeIto]);
}

#[test]
fn reserved_space_stays_empty() {
    let mut m = suspected((120, 40), Depth::True);
    m.reserved = (40, 6);
    settle(&mut m);
    let b = draw(&m);
    let right = (80..120).flat_map(|x| (0..40).map(move |y| (x, y)));
    let below = (0..120).flat_map(|x| (34..40).map(move |y| (x, y)));
    assert!(right.chain(below).all(|p| b[p].symbol() == " "));
}

#[test]
fn the_screen_after_the_failover() {
    let m = story::at(6000, (120, 40), Depth::Sixteen);
    insta::assert_snapshot!("after_failover_16_colours", picture(&draw(&m)));
}

#[test]
fn help_and_causes_cover_the_screen() {
    let mut m = suspected((120, 40), Depth::Mono);
    press(&mut m, '?');
    insta::assert_snapshot!("help_120x40", screen(&m));
    let mut m = story::at(6000, (80, 24), Depth::Mono);
    type_keys(&mut m, "pppw");
    insta::assert_snapshot!("why_80x24", screen(&m));
}

#[test]
fn asks_for_a_larger_terminal() {
    for size in [(59, 24), (80, 17), (20, 5), (1, 1)] {
        let text = screen(&suspected(size, Depth::True));
        assert!(size.0 < 40 || text.contains("needs 60 x 18"), "{size:?}: {text}");
    }
    let text = screen(&suspected((60, 18), Depth::True));
    assert!(text.contains("Slots") && text.contains("Events"), "{text}");
}

#[test]
fn menus_and_fields_draw_at_every_size() {
    for w in sweep::every(4, (60..260).step_by(31)) {
        for h in (18..110).step_by(13) {
            let mut m = suspected((w, h), Depth::Indexed);
            let plain = rows(&draw(&m));
            assert_drawn((w, h), &plain.join("\n"));
            for key in ['?', 'w', 'g', '/'] {
                press(&mut m, key);
                assert_ne!(rows(&draw(&m)), plain, "{key} at {w} x {h}");
                press(&mut m, '\u{1b}');
            }
            assert_eq!(rows(&draw(&m)), plain, "{w} x {h} after Esc");
        }
    }
}

#[test]
fn menus_without_colours_use_none() {
    let mut m = suspected((120, 40), Depth::Mono);
    for keys in ["", "w", "w?"] {
        for c in keys.chars() {
            press(&mut m, c);
        }
        let b = draw(&m);
        assert!(b.content.iter().all(|c| c.fg == Color::Reset && c.bg == Color::Reset), "{keys:?}");
    }
}

#[test]
fn characters_tell_as_much_as_colours() {
    // Slot map cells with different colours have different characters.
    let m = suspected((120, 40), Depth::True);
    let b = draw(&m);
    let slots = layout::areas(&m).slots;
    let mut seen: Vec<(String, Color)> = Vec::new();
    let cells = slots.positions().map(|p| &b[p]);
    for cell in cells.filter(|c| "■▤▦▥▧▨▩□?×".contains(c.symbol())) {
        if let Some((_, fg)) = seen.iter().find(|(glyph, _)| glyph == cell.symbol()) {
            assert_eq!(*fg, cell.fg, "{}", cell.symbol());
        } else {
            seen.push((cell.symbol().to_string(), cell.fg));
        }
    }
    assert!(seen.len() >= 3, "{seen:?}");
}

#[test]
fn the_playhead_is_highlighted_in_every_lane() {
    let mut m = story::at(7500, (120, 40), Depth::Mono);
    settle(&mut m);
    let b = draw(&m);
    let chart = layout::areas(&m).chart;
    let reversed =
        chart.positions().filter(|p| b[*p].modifier.contains(Modifier::REVERSED)).count();
    assert_eq!(reversed, 6, "one cell of each lane");
}

#[test]
fn svg_pictures_are_reproducible_and_complete() {
    let m = suspected((120, 36), Depth::True);
    let a = svg::picture(&m);
    assert_eq!(a, svg::picture(&m));
    assert!(a.starts_with("<svg ") && a.ends_with("</svg>\n"));
    assert!(a.contains(">suspected</text>") || a.contains("suspected"), "its words are text");
    assert!(a.contains("#56b4e9"), "its colours are the palette's");
}
