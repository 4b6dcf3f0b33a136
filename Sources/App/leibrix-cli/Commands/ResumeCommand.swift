internal import Base
internal import Leibrix

enum ResumeCommand: Command {
    static let name = "resume"
    static let summary = "Let a restored directory run its mirrors, sources, sinks, uploads and retain."
    static let usage = "--data DIR [--take-over] [--config FILE] [SETTINGS]"
    static let takesSettings = true
    static let flags =
        ServeCommand.flags + [
            Arguments.Flag("take-over", "Become the owner of archive.url, which fences its present one.")
        ]
    static let more = "Its server must not be running."

    static func run(_ arguments: Arguments) throws(LeibrixError) -> Int32 {
        let loaded = try ServerOptions.load(arguments)
        try RestoredDirectory.resume(loaded.configuration, takesOver: arguments.has("take-over"))
        return 0
    }
}
