#pragma once

#include "uptime/tcp_probe.h"

namespace belfry::ingest::agent {

using uptime::DatagramAnswer;
using uptime::DatagramProbe;
using uptime::may_use_icmp;
using uptime::probe_datagram;
using uptime::probe_tcp;
using uptime::TcpProbe;

}  // namespace belfry::ingest::agent
