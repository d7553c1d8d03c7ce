// Words changes, their stops and their steps in the reader's language. All results are safe for a terminal.
#pragma once

#include <string>

#include "contract/changes/changes.h"

namespace cc::cli {

// Returns the name of an access key for "key:configs-ci:ck_…", and any other name as it is.
std::string format_actor(const std::string& actor);

// "rolling out", "rolled back"
std::string format_change_state(ChangeState state);
// The state, with what an open change waits for, and "gray release" where the audience is set by hand.
std::string format_change_status(const contract::ChangeResponse& change);
// "change 12 (prod/shop): 2 configs, 0 of 1 approvals"
std::string summarize_change(const contract::ChangeResponse& change);
// "0 of 1", or "" if it has no approvals and needs none.
std::string format_approval_count(const contract::ChangeResponse& change);
// The warning for EditResponse::insufficient_approvers.
std::string format_approver_shortage(const contract::EditResponse& edit);

// "cart-1 refused pool.size", followed by what the program reported, or by who may read that.
std::string format_stop(const Stop& stop);

// Says why the change cannot be published or take its next step. Empty if nothing holds it up.
std::string format_problem(const contract::ChangeResponse& change);
// Says whether a change with releases and a stop was rolled back, and names the command that helps.
std::string format_remedy(const contract::ChangeResponse& change);
// Says in whole lines what the outcome of a published change rests on, and which keys need a restart. May be empty.
std::string format_evidence(const contract::ChangeResponse& change);

// "20% of all instances, and shop-3"
std::string format_audience(const contract::AudienceResponse& audience);
// "1,10%,50%,100% every 1m", followed by the bake time and the guards.
std::string format_steps(const contract::StepsResponse& steps);
// "50% at 12:30:00", or "" if no step is running.
std::string format_next_step(const contract::ChangeResponse& change);
// "3 of 20 instances (2 running, 1 applied)", or "" if the response does not say.
std::string format_adoption(const contract::ChangeResponse& change);

}  // namespace cc::cli
