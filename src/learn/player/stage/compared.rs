//! One run as a comparison shows it: a headline, the slot map, and the lanes to scale.

use std::ops::Range;

use super::{Cue, Phrase, Scene, Situation};
use crate::player::comparison::ComparedRun;
use crate::player::ink::Ink;
use engine::base::{Dur, SimTime, tr};
use support::counted;

impl Scene<'_> {
    pub fn compared(&self, name: Phrase, time: Range<SimTime>, cue: &Cue) -> ComparedRun {
        let maps = self.maps(cue);
        ComparedRun {
            name,
            headline: self.headline(),
            maps_name: tr!("slots", "槽"),
            writes: self.landed_writes(&maps),
            maps,
            figure: self.figure_to_scale(time.start, time.end, cue),
        }
    }

    /// Whether writes are down or at risk, or a master is being replaced.
    pub fn is_in_trouble(&self) -> bool {
        self.is_down()
            || self.service.has_two_masters()
            || self.situation().victim().is_some()
            || self.has_failing_client()
    }

    /// Returns when the last band of the clients has begun, unless they have only one.
    pub fn last_change_of_clients(&self) -> Option<SimTime> {
        let clients = self.lane_clients();
        if clients.is_empty() {
            return None;
        }
        let bands = self.client_bands(&clients, self.formed_at(), self.now(), &Cue::default());
        bands.iter().skip(1).map(|band| band.from).next_back()
    }

    fn headline(&self) -> Phrase {
        let mut headline = if self.is_in_trouble() { self.trouble() } else { self.outcome() };
        let lost = self.totals.lost();
        if lost > 0 {
            let writes = counted(lost as usize, "write", "次写入");
            let loss = tr!("{writes} lost", "丢失 {writes}");
            for form in &mut headline.forms {
                *form = tr!("{form}; {loss}", "{form}；{loss}");
            }
            headline.forms.push(loss);
            headline.ink = Ink::Bad;
        }
        headline
    }

    fn trouble(&self) -> Phrase {
        let has_sentinels = self.world.plan.has_sentinels();
        let state = match self.situation() {
            Situation::Silent(victim) => return self.silence_headline(victim),
            Situation::CutOff(victim) => {
                tr!("{} is cut off", "{} 被隔离", self.name(victim))
            }
            Situation::Suspected(victim) => {
                tr!("{} is suspected", "{} 被怀疑下线", self.name(victim))
            }
            Situation::Failed(victim) => {
                let verdict = if has_sentinels { "ODOWN" } else { "FAIL" };
                tr!("{} is marked {verdict}", "{} 被标记为 {verdict}", self.name(victim))
            }
            Situation::Voting { candidate, .. } => {
                tr!("{} asks for votes", "{} 请求投票", self.name(candidate))
            }
            Situation::Promoting { leader, .. } => {
                tr!("{} leads the failover", "{} 主持故障转移", self.name(leader))
            }
            Situation::ShardLost(victim) => {
                tr!("nothing can replace {}", "没有节点能接替 {}", self.name(victim))
            }
            Situation::NoMajority(victim) => {
                tr!("too few votes to replace {}", "票数不足，无法接替 {}", self.name(victim))
            }
            _ if self.service.has_two_masters() => {
                tr!("two masters accept writes", "两个主节点都在接受写入")
            }
            _ if self.is_down() => tr!("writes are down", "无法写入"),
            Situation::Won { winner, .. }
            | Situation::Recovered { winner, .. }
            | Situation::Returned { winner, .. } => {
                let name = self.name(winner);
                tr!("{name} took over, but writes fail", "{name} 已接管，但写入仍失败")
            }
            _ => tr!("writes fail", "写入失败"),
        };
        let Some(outage) = self.availability.open_outage() else {
            return Phrase::new(state, Ink::Warn);
        };
        let length = outage.span.length().rounded();
        let whole = tr!("{state}; outage of {length} so far", "{state}；已不可用 {length}");
        Phrase::of([whole, state], Ink::Warn)
    }

    fn silence_headline(&self, victim: usize) -> Phrase {
        let name = self.name(victim);
        let mut forms = Vec::new();
        if let Some(failover) = self.failover().filter(|failover| failover.victim == victim) {
            // A typed fault begins a microsecond after the time on the clock.
            let time =
                super::format_clock((self.now().since(failover.began) + Dur::ms(1)).0 as i64);
            forms.push(tr!("{name} has been silent for {time}", "{name} 已沉默 {time}"));
        }
        forms.push(tr!("{name} is silent", "{name} 没有响应"));
        Phrase::of(forms, Ink::Warn)
    }

    /// Names the latest failover or outage, while writes are served.
    fn outcome(&self) -> Phrase {
        let last_outage = self.availability.outages.last().map(|outage| outage.span);
        let is_latest = |at: SimTime| last_outage.is_none_or(|outage| outage.from <= at);
        if let Some(takeover) = self.totals.takeovers.last().filter(|it| is_latest(it.at)) {
            let name = &takeover.by;
            let short = tr!("{name} took over", "{name} 已接管");
            let Some(length) = takeover.outage.filter(|length| length.0 > 0).map(Dur::rounded)
            else {
                return Phrase::new(short, Ink::Text);
            };
            let whole = tr!("{short} after an outage of {length}", "{short}，不可用 {length}");
            let medium = tr!("{short}; outage {length}", "{short}，不可用 {length}");
            return Phrase::of([whole, medium, short], Ink::Text);
        }
        let Some(length) = last_outage.map(|outage| outage.length().rounded()) else {
            let status = self.status().swap_remove(0);
            let ink = if status.ink == Ink::Good { Ink::Faint } else { status.ink };
            return Phrase::new(status.text, ink);
        };
        let short = tr!("served again", "已恢复");
        let whole = tr!("{short} after an outage of {length}", "{short}，不可用 {length}");
        Phrase::of([whole, short], Ink::Text)
    }
}
