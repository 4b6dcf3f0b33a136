internal import Platform

enum Invocation {
    /// The program and its arguments. Swift's runtime finds none when a preloaded library has changed the environment.
    static let words: [String] = {
        guard CommandLine.arguments.isEmpty, let bytes = try? File("/proc/self/cmdline", .read).read(2 << 20, at: 0) else { return CommandLine.arguments }
        return bytes.split(separator: 0, omittingEmptySubsequences: false).dropLast().map { String(decoding: $0, as: UTF8.self) }
    }()
}
