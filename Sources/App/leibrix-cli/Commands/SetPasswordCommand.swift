internal import Base
internal import Leibrix

enum SetPasswordCommand: Command {
    static let name = "set-password"
    static let summary = "Set the password of user admin in the data directory of a server that is not running."
    static let usage = "--data DIR [--config FILE] [SETTINGS]"
    static let takesSettings = true
    static let flags = ServeCommand.flags
    static let more = "The password is asked for at a terminal, and otherwise read from standard input."

    static func run(_ arguments: Arguments) throws(LeibrixError) -> Int32 {
        let loaded = try ServerOptions.load(arguments)
        try ClusterRole.refuse(loaded)
        let password = PasswordPrompt.read(asking: "New password for user admin: ") ?? standardInput()
        try AdminPassword.set(password, loaded.configuration)
        return 0
    }

    /// Without the last line break.
    private static func standardInput() -> String {
        guard !Console.isTerminal(0) else { return "" }
        return AnyIterator { readLine() }.joined(separator: "\n")
    }
}
