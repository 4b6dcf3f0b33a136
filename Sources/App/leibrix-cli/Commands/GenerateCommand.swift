// What packages hold beside the binary, written from the tables that --help reads.
internal import Base
internal import Leibrix

enum GenerateCommand: Command {
    static let name = "generate"
    static let summary = "Print the manual page, or completion for a shell."
    static let usage = "man | bash"
    static let words = ["man", "bash"]
    static let more = "leibrix generate bash >~/.local/share/bash-completion/completions/leibrix"

    static func run(_ arguments: Arguments) throws(LeibrixError) -> Int32 {
        switch arguments.operands {
        case ["man"]: Console.write(ManualPage.text)
        case ["bash"]: Console.write(BashCompletion.text)
        default: throw LeibrixError(.configuration, "what is to be printed?", hint: "Write leibrix generate man, or leibrix generate bash.")
        }
        return 0
    }
}

/// man 7 man.
enum ManualPage {
    static var text: String {
        var text = """
            .TH LEIBRIX 1 "" "leibrix \(Version.current)" "Leibrix"
            .SH NAME
            leibrix \\- SQL over lakes, tables and streams
            .SH SYNOPSIS
            .B leibrix
            .I COMMAND
            .RI [ FLAGS ]
            .SH DESCRIPTION
            Serves tables of lakes and databases from memory, tables to write, and continuous queries over both, to whatever speaks PostgreSQL's protocol.
            .SH COMMANDS

            """
        for command in CommandLineTool.commands {
            text += ".SS \(plain("\(command.name) \(command.usage)"))\n\(plain(command.summary))\n"
            for flag in command.flags { text += entry(HelpText.spelled(flag), flag.help) }
            if !command.more.isEmpty { text += ".PP\n.nf\n\(plain(command.more))\n.fi\n" }
        }
        let takers = CommandLineTool.commands.filter { $0.takesSettings }.map { plain($0.name) }
        text += ".SH SETTINGS\nFlags of \(takers.joined(separator: ", ")); or variables, or entries of the file that \\-\\-config names (YAML).\n"
        for setting in Setting.table {
            let shown = setting.defaultText.isEmpty ? "" : " Default: \(setting.defaultText)."
            text += entry("\(setting.flag) \(setting.placeholder), \(setting.variable), \(setting.name)", setting.help + shown)
        }
        return text + """
            .SH PROCESSES
            A server starts others for itself, which end with it:
            .TP
            .B leibrix loader
            reads the sources of datasets.
            .TP
            .B leibrix tenant NAME
            serves a tenant that has a process of its own (isolation).
            .SH FILES
            .TP
            .I /etc/leibrix/leibrix.yaml
            Settings of the service.
            .TP
            .I /etc/default/leibrix
            Variables of the service.
            .TP
            .I /var/lib/leibrix
            Its data. Only datasets can be loaded again: back up the rest.
            .SH EXIT STATUS
            0: done. 1: the work failed. 2: the arguments or the configuration are wrong.

            """
    }

    private static func entry(_ head: String, _ text: String) -> String { ".TP\n.B \(plain(head))\n\(plain(text))\n" }

    /// Backslashes and hyphens as themselves, and no line that begins as a request.
    private static func plain(_ text: String) -> String {
        let escaped = text.map { $0 == "\\" ? "\\e" : $0 == "-" ? "\\-" : String($0) }.joined()
        return escaped.split(separator: "\n", omittingEmptySubsequences: false).map { $0.hasPrefix(".") || $0.hasPrefix("'") ? "\\&" + $0 : $0 }
            .joined(separator: "\n")
    }
}

enum BashCompletion {
    static var text: String {
        var cases = ""
        for command in CommandLineTool.commands {
            let flags = command.flags.map { "--\($0.name)" } + (command.takesSettings ? Setting.table.map(\.flag) : []) + ["--help"]
            cases += "    \(command.name)) flags='\(flags.joined(separator: " "))' words='\(command.words.joined(separator: " "))' ;;\n"
        }
        // What a flag's value may be; files wherever nothing better is known.
        let choices = [
            ("--log-level", "debug info warning error"), ("--log-format", "auto text json"), ("--isolation", "process none"),
            ("--cluster-placement", "round-robin hash capacity"), ("--format", OutputFormat.allCases.map(\.rawValue).joined(separator: " ")),
        ]
        return """
            # Completion of leibrix for bash, printed by `leibrix generate bash`.
            _leibrix() {
              local current=${COMP_WORDS[COMP_CWORD]} previous=${COMP_WORDS[COMP_CWORD-1]} flags= words=
              if [ "$COMP_CWORD" -eq 1 ]; then
                COMPREPLY=($(compgen -W '\(CommandLineTool.commands.map { $0.name }.joined(separator: " "))' -- "$current"))
                return
              fi
              case $previous in
            \(choices.map { "    \($0.0)) COMPREPLY=($(compgen -W '\($0.1)' -- \"$current\")); return ;;" }.joined(separator: "\n"))
              esac
              case ${COMP_WORDS[1]} in
            \(cases)  esac
              case $current in
                -*) COMPREPLY=($(compgen -W "$flags" -- "$current")) ;;
                *) if [ "$COMP_CWORD" -eq 2 ] && [ -n "$words" ]; then COMPREPLY=($(compgen -W "$words" -- "$current")); else COMPREPLY=($(compgen -f -- "$current")); fi ;;
              esac
            }
            complete -o filenames -F _leibrix leibrix

            """
    }
}
