//! The page on the player's keys.

use learn::{Group, KEYMAP};

pub fn reference_markdown() -> String {
    let mut out = String::from(
        "# Keyboard shortcuts\n\n\
         What you type in the terminal player is a [command](player.md#the-console). No letter or \
         digit is a shortcut. The shortcuts work while the prompt is empty, and `?` shows all of \
         them. `^X` means Ctrl-X.\n",
    );
    for group in Group::ALL {
        out.push_str(&format!("\n## {}\n\n| key | action |\n| --- | --- |\n", group.title().en));
        for shortcut in KEYMAP.iter().filter(|shortcut| shortcut.group == group) {
            let keys = shortcut.key_names().replace('|', "\\|");
            out.push_str(&format!("| `{keys}` | {} |\n", shortcut.help.en));
        }
    }
    out.push_str(
        "\n## At the prompt\n\n\
         | input | action |\n| --- | --- |\n\
         | tab | completes the line, or fills in the next step of the advice |\n\
         | esc | empties the line |\n\
         | `^A`, `^E`, `^W`, `^U`, `^K`, `^Y` | edit the line, as in a shell |\n\
         | `lessons`, `glossary` | open the list of lessons and scenarios, or the glossary |\n\
         | `undo`, `advise`, `review`, `challenges` | the same as their shortcuts |\n\
         | `cluster`, `sentinel` | open that sandbox |\n\
         | `quit` or `q` | returns to the list, or quits |\n\n\
         ## In a lesson\n\n\
         Enter, → and PgDn go to the next stop, and ← and PgUp to the previous one. The prompt \
         appears when you type, and stays during an exercise. A question waits 0.7 s before it \
         takes an answer, so that a doubled or held key gives none.\n\n\
         ## Mouse\n\n\
         Click a node, a packet, a figure's tab or a row to select it, or the run bar to go to \
         that time. The wheel scrolls lists and long replies.\n",
    );
    out
}
