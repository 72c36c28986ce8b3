package dev.etcdj.etcdctl;

import static dev.etcdj.etcdctl.CommandTree.TABLE;

import dev.etcdj.etcdctl.command.CtlCommand;
import dev.etcdj.etcdctl.command.Session;
import dev.etcdj.etcdctl.flags.Arguments;

/// `completion`: prints what makes a shell complete commands and flags.
final class CompletionCommand {
  private CompletionCommand() {}

  static CtlCommand command() {
    return new CtlCommand(
        "completion",
        "[bash|zsh|fish|powershell]",
        """
        Generate completion script

        bash, for this session and for every one:
          source <(etcdctl completion bash)
          etcdctl completion bash > /etc/bash_completion.d/etcdctl

        zsh, in ~/.zshrc behind compinit:
          source <(etcdctl completion zsh)

        fish:
          etcdctl completion fish > ~/.config/fish/completions/etcdctl.fish

        PowerShell, in the file that $PROFILE names:
          etcdctl completion powershell | Out-String | Invoke-Expression"""
            .replace("etcdctl", TABLE.program()),
        CompletionCommand::run);
  }

  private static void run(Arguments arguments, Session session) {
    session.console().print(TABLE.completion(arguments.only()));
  }
}
