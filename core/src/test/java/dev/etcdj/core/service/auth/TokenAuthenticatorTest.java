package dev.etcdj.core.service.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.etcdj.core.consensus.read.ReadCallback;
import dev.etcdj.core.login.TokenProvider;
import dev.etcdj.core.node.NodeFixture;
import dev.etcdj.core.pipeline.Caller;
import dev.etcdj.core.pipeline.RecordingCall;
import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Guarantees who a caller is, from what he sends along. Method: tokens that the log makes, at a
/// member without ports. Source: auth.md AUTH-40..43, AUTH-55..57.
class TokenAuthenticatorTest {
  private final NodeFixture member = new NodeFixture();
  private final List<String> woken = new ArrayList<>();

  private final ReadCallback waiting =
      new ReadCallback() {
        @Override
        public void ready() {
          woken.add("ready");
        }

        @Override
        public void failed(EtcdException why) {
          woken.add(why.text());
        }
      };

  @BeforeEach
  void start() {
    member.enableAuth();
  }

  private AuthInfo who(String token, String certificateName) {
    return who(member.authenticator, token, certificateName);
  }

  private AuthInfo who(TokenAuthenticator authenticator, String token, String certificateName) {
    RecordingCall<RangeRequest> call =
        new RecordingCall<>(1, RangeRequest.getDefaultInstance(), new ArrayList<>());
    call.caller = new Caller(token, certificateName, null);
    return authenticator.authenticate(call, waiting);
  }

  @Test
  void aTokenStandsForItsUser() {
    String token = member.logIn("alice");
    assertEquals(member.now("alice"), who(token, null));
    assertEquals(member.now("alice"), who("Bearer " + token, "root"));
    member.grantRole("alice", "root");
    // The header of that entry names nobody, so nothing has changed.
    assertEquals(member.now("alice"), who(token, null));
  }

  @Test
  void withoutATokenTheCertificateCounts() {
    assertEquals(AuthInfo.NONE, who(null, null));
    assertEquals(member.now("alice"), who(null, "alice"));
    assertEquals(member.now(""), who(null, ""));
  }

  @Test
  void aWrongTokenIsNotMadeGoodByACertificate() {
    for (String token : List.of("", "letters", "letters.1", "letters.x", "Bearer ")) {
      EtcdException e = assertThrows(EtcdException.class, () -> who(token, "root"), token);
      assertEquals(RpcError.INVALID_AUTH_TOKEN.text(), e.text());
    }
  }

  /// AUTH-56, with an end: everything that anybody has been told of is applied after the wait.
  @Test
  void aTokenOfAnEntryToComeIsLookedAtAgainAndThenRefused() {
    assertNull(who("letters.1000", null));
    assertEquals(List.of(RpcError.INVALID_AUTH_TOKEN.text()), woken);
  }

  /// The apply loop runs on another thread than the call.
  @Test
  void aTokenIsAcceptedIfItsEntryIsAppliedRightAfterTheLookup() {
    TokenProvider tokens = member.credentials.tokens();
    TokenProvider overtakenByApply =
        new TokenProvider() {
          @Override
          public AuthInfo find(String token, long authRevision) {
            AuthInfo found = tokens.find(token, authRevision);
            assertEquals(token, member.logIn("alice"));
            return found;
          }

          @Override
          public long creationIndex(String token) {
            return tokens.creationIndex(token);
          }

          @Override
          public String newPrefix() {
            return tokens.newPrefix();
          }

          @Override
          public void issue(ApplyResult.LoggedIn login, Consumer<String> callback) {
            tokens.issue(login, callback);
          }
        };
    Machine machine = member.machine;
    String token = "letters." + (machine.applier.appliedIndex() + 1);
    var authenticator =
        new TokenAuthenticator(machine.state, machine.applier, machine.reads, overtakenByApply);

    assertNull(who(authenticator, token, null));
    assertEquals(List.of("ready"), woken);
    assertEquals(member.now("alice"), who(token, null));
  }

  @Test
  void anUnusedTokenEnds() {
    String used = member.logIn("alice");
    String unused = member.logIn("alice");
    for (int i = 0; i < 4; i++) {
      member.machine.advance(200 * Machine.SECOND);
      assertEquals(member.now("alice"), who(used, null));
    }
    assertThrows(EtcdException.class, () -> who(unused, null));
  }
}
