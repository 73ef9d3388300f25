//! Linux's TCP retransmission timers.
//!
//! Measured on Linux 6.18 between two servers, with all packets dropped. Kernels before 6.5 double
//! the SYN interval from the very first retry.

use crate::base::{Dur, SimTime};

/// The kernel's tick. linux: CONFIG_HZ=250
const JIFFY: Dur = Dur::ms(4);
/// linux: TCP_RTO_MIN, TCP_RTO_MAX
const RTO_MIN: Dur = Dur::ms(200);
const RTO_MAX: Dur = Dur::secs(120);
/// linux: TCP_TIMEOUT_MIN
const TIMEOUT_MIN: Dur = Dur(2 * JIFFY.0);
/// linux: TCP_TIMEOUT_INIT
const SYN_RTO: Dur = Dur::secs(1);
/// Number of SYN timeouts that stay at 1 s. After that, exponential backoff begins, again starting
/// from 1 s. linux: tcp_syn_linear_timeouts
const SYN_LINEAR: u8 = 4;
/// Number of retransmitted SYNs before a connection attempt fails.
///
/// linux: tcp_syn_retries + tcp_syn_linear_timeouts
const SYN_TRIES: u8 = 6 + SYN_LINEAR;
/// Congestion window in segments. A new connection starts with 10. Between master and replica, `ss`
/// shows a window of 18 to 20, and packet captures show 19 or 21 segments after the last
/// acknowledgement.
const WINDOW: u32 = 19;

/// Returns the expiry time of a kernel timer that is armed at `now` with a delay of `after`.
///
/// Timers never fire early. Their granularity is 4 ms for delays of up to a quarter of a second,
/// then 32 ms, 256 ms, 2 s and 16 s.
///
/// linux: kernel/time/timer.c calc_wheel_index
pub fn kernel_timer_expiry(now: SimTime, after: Dur) -> SimTime {
    let wait = after.0.div_ceil(JIFFY.0);
    // Each level of the timer wheel has 63 usable buckets, and is 8 times as coarse as the last.
    let shift = match wait {
        0..63 => 0,
        63..504 => 3,
        504..4032 => 6,
        4032..32_256 => 9,
        _ => 12,
    };
    let expires = now.0 / JIFFY.0 + wait;
    SimTime((((expires >> shift) + 1) << shift) * JIFFY.0)
}

/// Returns the retransmission timeout for a round-trip time.
/// linux: tcp_set_rto, where the variance is at least TCP_RTO_MIN
fn rto(rtt: Dur) -> Dur {
    Dur((RTO_MIN + rtt).0.div_ceil(JIFFY.0) * JIFFY.0)
}

/// Returns the time of the next SYN, after `tries` retransmissions.
///
/// linux: tcp_retransmit_timer, tcp_write_timeout
pub fn next_syn(now: SimTime, tries: u8) -> SimTime {
    kernel_timer_expiry(now, Dur(SYN_RTO.0 << tries.saturating_sub(SYN_LINEAR)))
}

/// Returns whether SYN retransmission number `tries` would exceed the limit, so that the connection
/// attempt fails instead.
pub fn gives_up(tries: u8) -> bool {
    tries > SYN_TRIES
}

/// What a [`Resend`] timer is armed for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Expiry {
    /// A tail loss probe.
    Probe,
    Retransmission,
}

/// The retransmission timer of a sender whose data has been lost.
#[derive(Clone, Copy, Debug)]
pub struct Resend {
    /// When the first lost segment was sent.
    first: SimTime,
    rtt: Dur,
    /// Number of segments sent since the first lost one, including that one.
    sent: u32,
    expiry: Expiry,
    has_sent_probe: bool,
    /// The current retransmission timeout. It doubles with each retransmission.
    rto: Dur,
    /// Whether the retransmission timeout has expired. If so, new data is held back until an ACK
    /// arrives.
    has_timed_out: bool,
    /// When the timer fires.
    pub due: SimTime,
}

impl Resend {
    /// Creates and starts the timer. Called when the first lost segment is sent.
    pub fn begin(now: SimTime, rtt: Dur) -> Resend {
        let rto = rto(rtt);
        // With only one segment in flight, the tail loss probe is sent when the first
        // retransmission would be due, and replaces it.
        let due = kernel_timer_expiry(now, rto);
        Resend {
            first: now,
            rtt,
            sent: 1,
            expiry: Expiry::Probe,
            has_sent_probe: false,
            rto,
            has_timed_out: false,
            due,
        }
    }

    /// Returns whether the sender can still send new data.
    pub fn can_send(&self) -> bool {
        !self.has_timed_out && self.sent < WINDOW
    }

    /// Returns how many messages the first retransmission contains, or `None` if the timeout has
    /// not expired. That segment merges all messages sent before the timeout. Messages written
    /// later are sent only after it has been acknowledged.
    ///
    /// linux: tcp_enter_loss, tcp_retrans_try_collapse
    pub fn first_retransmission_len(&self) -> Option<usize> {
        self.has_timed_out.then_some(self.sent as usize)
    }

    /// Records another segment sent after the first lost one, and arms the timer for the tail loss
    /// probe. The probe is due no later than the retransmission.
    ///
    /// linux: tcp_event_new_data_sent, tcp_schedule_loss_probe
    pub fn note_sent(&mut self, now: SimTime) {
        self.sent += 1;
        self.expiry = Expiry::Probe;
        let probe = self.rtt * 2 + TIMEOUT_MIN;
        let left = (self.first + rto(self.rtt)).0.saturating_sub(now.0);
        let wait = if left > 0 { probe.min(Dur(left)) } else { probe };
        self.due = kernel_timer_expiry(now, wait);
    }

    /// Handles timer expiry and re-arms the timer. Returns true if a probe or retransmission is
    /// sent now. linux: tcp_send_loss_probe, tcp_rearm_rto, tcp_retransmit_timer
    pub fn fire(&mut self, now: SimTime) -> bool {
        if self.expiry == Expiry::Retransmission {
            self.has_timed_out = true;
            self.rto = (self.rto * 2).min(RTO_MAX);
            self.due = kernel_timer_expiry(now, self.rto);
            return true;
        }
        self.expiry = Expiry::Retransmission;
        let is_first_probe = !self.has_sent_probe;
        self.has_sent_probe = true;
        let wait = if is_first_probe {
            self.rto
        } else {
            // A second probe is never sent. Wait for the retransmission instead, whose timeout
            // counts from the first lost segment.
            Dur((self.first + self.rto).0.saturating_sub(now.0)).max(JIFFY)
        };
        self.due = kernel_timer_expiry(now, wait);
        is_first_probe
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const START: SimTime = SimTime(10_001_000);

    /// Returns the retransmission times, in milliseconds after the first loss, for a sender that
    /// writes one message every `gap`.
    fn attempts(gap: Dur, rtt: Dur, count: usize) -> Vec<u64> {
        let mut r = Resend::begin(START, rtt);
        let mut next = START + gap;
        let mut out = Vec::new();
        while out.len() < count {
            if r.can_send() && next < r.due {
                r.note_sent(next);
                next += gap;
                continue;
            }
            let now = r.due;
            if r.fire(now) {
                out.push(now.since(START).as_ms());
            }
        }
        out
    }

    #[test]
    fn timers_round_up() {
        assert_eq!(kernel_timer_expiry(SimTime(0), Dur::ms(204)), SimTime(208_000));
        assert_eq!(kernel_timer_expiry(SimTime(4_100), Dur::ms(408)), SimTime(416_000));
        assert_eq!(kernel_timer_expiry(SimTime(0), Dur::secs(1)), SimTime(1_024_000));
        assert_eq!(kernel_timer_expiry(SimTime(0), Dur::ms(3264)), SimTime(3_328_000));
    }

    #[test]
    fn retransmits_at_the_measured_times() {
        // At 200 writes per second, the window fills in 90 ms. The tail loss probe comes next, then
        // retransmissions at doubling intervals. Two measurements on real servers, in ms after the
        // last ACK: 114, 322, 758, 1618, 3314 and 118, 330, 770, 1634, 3334.
        assert_eq!(attempts(Dur::ms(5), Dur::ms(5), 5), [111, 323, 751, 1615, 3311]);
        // If only one message was sent, the tail loss probe replaces the first retransmission.
        assert_eq!(attempts(Dur::secs(100), Dur::us(200), 4), [207, 415, 847, 1679]);
    }

    #[test]
    fn sends_a_syn_every_second_at_first() {
        let mut now = SimTime(0);
        let mut at = Vec::new();
        for tries in 0..=SYN_TRIES {
            now = next_syn(now, tries);
            at.push(now.0 / 1_000_000);
        }
        assert_eq!(at[..8], [1, 2, 3, 4, 5, 7, 11, 19]);
        assert!(!gives_up(SYN_TRIES) && gives_up(SYN_TRIES + 1));
    }
}
