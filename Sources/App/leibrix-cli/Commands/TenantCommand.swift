internal import Base
internal import Leibrix
internal import Platform

/// What `serve` starts for a tenant that has a process of its own; its first argument is there for who lists processes. No command of users.
enum TenantCommand: Command {
    static let name = "tenant"
    static let summary = "Serve one tenant for the server that has started this process."
    static let usage = "TENANT"

    static func run(_ arguments: Arguments) async throws(LeibrixError) -> Int32 {
        guard Environment.variables["LEIBRIX_LINK"] != nil else {
            throw LeibrixError(.configuration, "leibrix tenant is started by leibrix serve", hint: "Write leibrix serve --data DIR.")
        }
        try await TenantHost.run()
        return 0
    }
}

/// For who asks what it is: the main function runs it (LoaderMain).
enum LoaderCommand: Command {
    static let name = "loader"
    static let summary = "Read the sources of datasets for the server that has started this process."
    static let usage = ""

    static func run(_ arguments: Arguments) throws(LeibrixError) -> Int32 {
        throw LeibrixError(.configuration, "leibrix loader is started by leibrix serve", hint: "Write leibrix serve --data DIR.")
    }
}

enum OwnProgram {
    /// The file that this process runs, whatever it was called by.
    static var path: String? { Files.resolved("/proc/self/exe") }
}
