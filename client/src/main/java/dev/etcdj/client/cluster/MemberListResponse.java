package dev.etcdj.client.cluster;

import dev.etcdj.client.transport.ResponseHeader;
import java.util.List;

/// The members, sorted by ID.
public record MemberListResponse(ResponseHeader header, List<ClusterMember> members) {}
