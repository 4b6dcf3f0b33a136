// A process of the benchmark's own, ended with it, and what Linux says about its memory.
internal import Base
internal import Foundation

final class ChildProcess {
    let process = Process()
    var id: Int32 { process.processIdentifier }

    init(_ executable: String, _ arguments: [String], log: String) throws {
        process.executableURL = URL(fileURLWithPath: executable)
        process.arguments = arguments
        _ = FileManager.default.createFile(atPath: log, contents: nil)
        let handle = FileHandle(forWritingAtPath: log)
        process.standardOutput = handle
        process.standardError = handle
        process.standardInput = FileHandle.nullDevice
        try process.run()
        Leftovers.add(process: id)
    }

    deinit { stop() }

    func stop(signal: Int32 = SIGTERM) {
        defer { Leftovers.remove(process: id) }
        guard process.isRunning else { return }
        _ = Foundation.kill(id, signal)
        process.waitUntilExit()
    }

    /// Resident bytes, mapped files included.
    var residentBytes: Int { bytes("VmRSS:") }
    var peakResidentBytes: Int { bytes("VmHWM:") }

    /// User and system time so far.
    var processorSeconds: Double { Self.seconds(of: "\(id)", includesEndedChildren: false) }

    /// With all its descendants, running or ended: tenants' processes, loaders, etcd.
    var processorSecondsWithChildren: Double { Self.secondsWithChildren(of: "\(id)") }

    /// The sum of a field of /proc/PID/status over it and its running descendants.
    func sumWithChildren(of field: String) -> Int {
        var (sum, left): (Int, [String]) = (0, ["\(id)"])
        while let process = left.popLast() {
            sum += Self.number(field, of: process)
            left += Self.children(of: process).map(String.init)
        }
        return sum
    }

    private static func children(of process: String) -> [Substring] {
        let threads = (try? FileManager.default.contentsOfDirectory(atPath: "/proc/\(process)/task")) ?? []
        return threads.flatMap { thread in
            let path = "/proc/\(process)/task/\(thread)/children"
            return ((try? String(contentsOfFile: path, encoding: .utf8)) ?? "").split(whereSeparator: \.isWhitespace)
        }
    }

    private static func secondsWithChildren(of process: String) -> Double {
        children(of: process).reduce(seconds(of: process, includesEndedChildren: true)) {
            $0 + secondsWithChildren(of: String($1))
        }
    }

    private static func seconds(of process: String, includesEndedChildren: Bool) -> Double {
        let text = (try? String(contentsOfFile: "/proc/\(process)/stat", encoding: .utf8)) ?? ""
        let fields = text.split(separator: ")").last?.split(separator: " ") ?? []
        return fields.dropFirst(11).prefix(includesEndedChildren ? 4 : 2).compactMap { Double($0) }.reduce(0, +)
            / Double(sysconf(Int32(_SC_CLK_TCK)))
    }

    private func bytes(_ field: String) -> Int { Self.number(field, of: "\(id)") * 1024 }

    private static func number(_ field: String, of process: String) -> Int {
        let text = (try? String(contentsOfFile: "/proc/\(process)/status", encoding: .utf8)) ?? ""
        guard let line = text.split(separator: "\n").first(where: { $0.hasPrefix(field) }) else { return 0 }
        return line.split(whereSeparator: \.isWhitespace).compactMap { Int($0) }.first ?? 0
    }

    /// Runs to its end and gives its output.
    static func output(_ executable: String, _ arguments: [String], folder: String) throws -> String {
        let log = "\(folder)/\(UUID().uuidString).out"
        let child = try ChildProcess(executable, arguments, log: log)
        child.process.waitUntilExit()
        let text = (try? String(contentsOfFile: log, encoding: .utf8)) ?? ""
        guard child.process.terminationStatus == 0 else {
            throw LeibrixError(.internal, "\(executable) \(arguments.joined(separator: " ")) ended with \(child.process.terminationStatus)", detail: String(text.suffix(400)))
        }
        return text
    }
}
