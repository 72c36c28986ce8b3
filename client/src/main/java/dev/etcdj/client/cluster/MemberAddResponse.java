package dev.etcdj.client.cluster;

import dev.etcdj.client.transport.ResponseHeader;
import java.util.List;

/// The new member, and the member list that includes it.
///
/// @param member has an ID, but no name until it has started
public record MemberAddResponse(
    ResponseHeader header, ClusterMember member, List<ClusterMember> members) {}
