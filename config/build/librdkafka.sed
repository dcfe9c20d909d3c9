# rd_kafka_send_offsets_to_transaction never returns if the cached group coordinator was decommissioned, which happens when
# a broker restarts or fails over. The request waits for that broker to come up, and nothing checks its deadline.

# Do not use a decommissioned broker from the cache.
/^rd_kafka_broker_t \*rd_kafka_coord_cache_get(/,/^}/s/if (!cce)/if (!cce || rd_kafka_broker_termination_in_progress(cce->cce_rkb))/

# Once a second, fail the waiting requests that are past their deadline, and retry the others.
/^ *rd_kafka_coord_cache_expire(&rk->rk_coord_cache);/a\
        void rd_kafka_coord_reqs_scan(rd_kafka_t *);\
        rd_kafka_coord_reqs_scan(rk);
/^void rd_kafka_coord_rkb_monitor_cb(/i\
void rd_kafka_coord_reqs_scan(rd_kafka_t *rk) {\
        rd_kafka_coord_req_t *creq, *next;\
        TAILQ_FOREACH_SAFE(creq, &rk->rk_coord_reqs, creq_link, next) {\
                if (!creq->creq_done && rd_timeout_expired(rd_timeout_remains(creq->creq_ts_timeout)))\
                        rd_kafka_coord_req_fail(rk, creq, RD_KAFKA_RESP_ERR__TIMED_OUT);\
                else\
                        rd_kafka_coord_req_fsm(rk, creq);\
        }\
}

# rd_kafka_ListConsumerGroupOffsets crashes a client without a group if the coordinator is not ready or has moved.
# Such a client clears its coordinator cache instead.
/^ *rd_kafka_cgrp_op(rkb->rkb_rk->rk_cgrp, NULL, RD_KAFKA_NO_REPLYQ,$/i\
                if (!rk->rk_cgrp) rd_kafka_coord_cache_destroy(&rk->rk_coord_cache); else

# If the coordinator is found after an admin request has timed out, returning an error releases the request a second time.
/^rd_kafka_admin_coord_request(/,/^}/s/return RD_KAFKA_RESP_ERR__DESTROY;/{ rd_kafka_replyq_destroy(\&replyq); return RD_KAFKA_RESP_ERR_NO_ERROR; }/

# An admin request that waits for a stopped broker asks for a connection after each failure, which cancels the backoff and
# takes a whole core. Keep up to 100 ms of the backoff.
s/^\( *rkb->rkb_ts_reconnect = \)0;$/\1RD_MIN(rkb->rkb_ts_reconnect, rd_clock() + 100 * 1000);/
