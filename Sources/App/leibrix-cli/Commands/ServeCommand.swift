internal import Base
internal import Glibc
internal import Leibrix

enum ServeCommand: Command {
    static let name = "serve"
    static let summary = "Serve the datasets of a data directory, all roles in one command."
    static let usage = "--data DIR [--config FILE] [SETTINGS]"
    static let takesSettings = true
    static let flags = [Arguments.Flag("config", placeholder: "FILE", "Configuration file (YAML). [LEIBRIX_CONFIG]")]
    static let more = "SIGTERM and SIGINT end it: no new connections, running statements finish (--drain-timeout), then it leaves. A second one ends it at once."

    static func run(_ arguments: Arguments) async throws(LeibrixError) -> Int32 {
        let loaded = try ServerOptions.load(arguments)
        try ClusterRole.refuse(loaded)
        guard loaded.configuration.dataDirectory != nil else {
            throw LeibrixError(.configuration, "serve needs a data directory", hint: "Write leibrix serve --data DIR, or set LEIBRIX_DATA.")
        }
        let shutdown = ShutdownSignal(isService: true)
        var configuration = loaded.configuration
        configuration.tenantProgram = OwnProgram.path
        configuration.allowFollowing { shutdown.askForRestart() }
        let server = try await Server.start(configuration)
        await shutdown.wait()
        await server.stop()
        if shutdown.shouldRestart { try restart() }
        return 0
    }

    /// In the same process, so that a supervisor sees no exit.
    private static func restart() throws(LeibrixError) {
        // The threads of Swift's pool block signals, and the new program would inherit that.
        var none = sigset_t()
        unsafe pthread_sigmask(SIG_SETMASK, &none, nil)
        let words = unsafe Invocation.words.map { unsafe strdup($0) } + [nil]
        unsafe execv(OwnProgram.path ?? "/proc/self/exe", words)
        throw LeibrixError(
            .io, "the server could not restart itself (errno \(errno))", hint: "Start it again with the same flags.")
    }
}
