package dev.etcdj.etcdctl;

import dev.etcdj.etcdctl.command.CtlCommand;
import dev.etcdj.etcdctl.command.Session;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.CompletionScripts;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdctl.flags.GlobalFlags;
import java.util.ArrayList;
import java.util.List;

/// `completion`: prints what makes a shell complete commands and flags.
final class CompletionCommand implements CtlCommand {
  @Override
  public String name() {
    return "completion";
  }

  @Override
  public String synopsis() {
    return "[bash|zsh|fish|powershell]";
  }

  @Override
  public String description() {
    return """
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
        .replace("etcdctl", Help.program());
  }

  @Override
  public int run(Arguments arguments, Session session) {
    List<CompletionScripts.Entry> commands = new ArrayList<>();
    for (String name : CommandTree.names()) {
      List<Flag> flags = CommandTree.command(name).flags();
      commands.add(new CompletionScripts.Entry(name, CommandTree.summary(name), flags, false));
    }
    var scripts = new CompletionScripts("etcdctl", GlobalFlags.ALL, CommandTree.groups(), commands);
    session.console().print(scripts.of(arguments.only()));
    return 0;
  }
}
