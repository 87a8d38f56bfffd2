// Derives events from changes of the control state: members, jobs, settings and recoveries.
#ifndef GREY_SERVICE_KV_EVENTS_CONTROL_EVENTS_H_
#define GREY_SERVICE_KV_EVENTS_CONTROL_EVENTS_H_

#include "events/event_log.h"
#include "layout/control_state.h"

namespace grey::kv {

// Members and jobs record their own times, which stay right on a node that learns of them late.
void add_control_events(const ControlState& before, const ControlState& after, uint64_t now_ms,
                        EventLog* log);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_EVENTS_CONTROL_EVENTS_H_
