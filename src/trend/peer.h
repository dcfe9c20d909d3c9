#pragma once

#include "model/peer.h"

namespace belfry::trend {

using model::Peer;
using model::peer_of_answer;
using model::peer_of_call;

}  // namespace belfry::trend
