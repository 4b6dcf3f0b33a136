internal import Base
internal import Glibc
internal import Leibrix
internal import Platform

/// Replaces this process with leibrix-bench, which lies beside this executable.
enum BenchCommand: Command {
    static let name = "bench"
    static let summary = "Measure this machine, each figure beside its peer in the same run."
    static let usage = "NAME"
    static var words: [String] { ["all"] + BenchOptions.benchmarks.map(\.name) }
    static let flags = BenchOptions.flags
    static var more: String {
        "Benchmarks:\n\n"
            + HelpText.table([("all", "every one below")] + BenchOptions.benchmarks.map { ($0.name, $0.summary) })
    }

    static func run(_ arguments: Arguments) throws(LeibrixError) -> Int32 {
        let server = OwnProgram.path ?? Invocation.words[0]
        let folder = server.dropLast(server.reversed().prefix { $0 != "/" }.count)
        let program = folder + BenchOptions.executableName
        guard Files.exists(String(program)) else {
            throw LeibrixError(
                .configuration, "the benchmarks are a separate program, and \(program) is missing",
                hint: "In a checkout, run make build: make run builds only the server. Packages include the program.")
        }
        let words = [String(program), "--server", server] + Invocation.words.dropFirst(2)
        let pointers = unsafe words.map { unsafe strdup($0) } + [nil]
        // A new program inherits the signal mask, and this thread of the runtime blocks all signals.
        var unblocked = sigset_t()
        unsafe sigemptyset(&unblocked)
        unsafe pthread_sigmask(SIG_SETMASK, &unblocked, nil)
        unsafe execv(words[0], pointers)
        throw LeibrixError(.io, "cannot start \(program): \(unsafe String(cString: strerror(errno)))")
    }
}
