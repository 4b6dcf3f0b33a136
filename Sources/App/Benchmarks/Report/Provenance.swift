internal import Foundation
internal import Leibrix

/// What a result file says about where its figures come from.
enum Provenance {
    /// Of the checkout that this program was built in, with "-dirty" if its sources differ from that commit. For an
    /// installed program it is the version.
    static let commit: String = {
        guard let hash = git("rev-parse", "--short=8", "HEAD") else { return "version \(Version.current)" }
        let changes = git("status", "--porcelain", "--", ":/Sources", ":/Package.swift")
        return changes == "" ? hash : hash + "-dirty"
    }()

    static let machine: String = {
        let processor = field("model name", in: "/proc/cpuinfo", separator: ":") ?? "unknown processor"
        let system = field("PRETTY_NAME", in: "/etc/os-release", separator: "=") ?? "Linux"
        return "\(Machine.processors) x \(processor), \(Machine.memoryBytes / 1_000_000_000) GB, \(system)"
    }()

    #if DEBUG
    static let build: String = "debug"
    #else
    static let build: String = "release"
    #endif

    private static func git(_ arguments: String...) -> String? {
        let (process, pipe) = (Process(), Pipe())
        process.executableURL = URL(fileURLWithPath: "/usr/bin/git")
        process.arguments = ["-C", Bundle.main.bundlePath] + arguments
        process.standardOutput = pipe
        process.standardError = FileHandle.nullDevice
        guard (try? process.run()) != nil else { return nil }
        let output = String(decoding: pipe.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
        process.waitUntilExit()
        return process.terminationStatus == 0 ? output.trimmingCharacters(in: .whitespacesAndNewlines) : nil
    }

    private static func field(_ name: String, in path: String, separator: Character) -> String? {
        let lines = ((try? String(contentsOfFile: path, encoding: .utf8)) ?? "").split(separator: "\n")
        let value = lines.first { $0.hasPrefix(name) }?.split(separator: separator, maxSplits: 1).last
        return value?.trimmingCharacters(in: CharacterSet(charactersIn: " \""))
    }
}
