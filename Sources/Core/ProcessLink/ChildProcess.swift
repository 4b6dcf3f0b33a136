// A process of its own for work that may end its process. It has one link to its parent, as descriptor 3, and nothing else of it but
// standard output and errors; it is to end when that link does.
public import Base
internal import Glibc
internal import Platform

public final class ChildProcess: Sendable {
    /// Where a child finds its link.
    public static let linkDescriptor: Int32 = 3

    public let link: MessageLink
    public let processID: Int32
    private let ended = Lock<String?>(nil)

    /// The link, in the child. Closes whatever else its parent left open to it.
    public static func linkToParent() -> MessageLink {
        closefrom(linkDescriptor + 1)
        return MessageLink(taking: linkDescriptor)
    }

    /// Starts `program` with these arguments. Without an `environment` ("NAME=value") it has this process's, and writes no backtrace, which takes
    /// longer than its work may be missed. Throws `io`.
    public init(_ program: String, _ arguments: [String], environment: [String]? = nil) throws(LeibrixError) {
        let (near, far) = try MessageLink.pair()
        var actions = unsafe posix_spawn_file_actions_t()
        unsafe posix_spawn_file_actions_init(&actions)
        defer { unsafe posix_spawn_file_actions_destroy(&actions) }
        unsafe posix_spawn_file_actions_adddup2(&actions, far.descriptor, Self.linkDescriptor)
        var words: [UnsafeMutablePointer<CChar>?] = unsafe ([program] + arguments).map { unsafe strdup($0) } + [nil]
        defer { unsafe Self.free(words) }
        let settled = environment ?? Self.environment.filter { !$0.hasPrefix("SWIFT_BACKTRACE=") } + ["SWIFT_BACKTRACE=enable=no"]
        var settings: [UnsafeMutablePointer<CChar>?] = unsafe settled.map { unsafe strdup($0) } + [nil]
        defer { unsafe Self.free(settings) }
        var started: pid_t = 0
        let failure = unsafe posix_spawn(&started, program, &actions, nil, &words, &settings)
        guard failure == 0 else { throw LeibrixError(.io, "\(program) does not start: \(unsafe String(cString: strerror(failure)))") }
        processID = started
        link = near
        withExtendedLifetime(far) {}
    }

    deinit { end() }

    private static func free(_ words: [UnsafeMutablePointer<CChar>?]) {
        for index in unsafe words.indices { unsafe Glibc.free(words[index]) }
    }

    /// This process's, as "NAME=value".
    public static var environment: [String] {
        var entries: [String] = []
        var next = unsafe environ
        while let entry = unsafe next.pointee {
            unsafe entries.append(String(cString: entry))
            unsafe next += 1
        }
        return entries
    }

    /// Ends it now, whatever it does. Idempotent.
    public func end() {
        link.end()
        // Until it is waited for, its number is no other process's.
        ended.withLock { ended in if ended == nil { kill(processID, SIGKILL) } }
        _ = outcome()
    }

    /// How it ended: "signal 11", "exit code 1". For a process whose link has ended; waits for the rest of its end.
    public func outcome() -> String {
        // Left to be waited for, so that `end` may still be called meanwhile.
        var information = unsafe siginfo_t()
        while unsafe waitid(P_PID, id_t(processID), &information, WEXITED | WNOWAIT) < 0, errno == EINTR {}
        return ended.withLock { ended in
            if let ended { return ended }
            var status: Int32 = 0
            while unsafe waitpid(processID, &status, 0) < 0, errno == EINTR {}
            let signal = status & 0x7F
            let told = signal == 0 ? "exit code \((status >> 8) & 0xFF)" : "signal \(signal)"
            ended = told
            return told
        }
    }
}
