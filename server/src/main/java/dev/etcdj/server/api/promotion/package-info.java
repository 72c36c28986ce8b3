/// Serves the learner promotions that followers forward to the leader's peer port.
///
/// [dev.etcdj.server.api.promotion.PromotionRoute] is an adapter like those for gRPC and the
/// gateway: it turns an HTTP request into a call of the pipeline. It runs on the peer event loop
/// and does not block. The follower's side is
/// [dev.etcdj.server.cluster.reconfig.PromotionForwarder].
@NullMarked
package dev.etcdj.server.api.promotion;

import org.jspecify.annotations.NullMarked;
