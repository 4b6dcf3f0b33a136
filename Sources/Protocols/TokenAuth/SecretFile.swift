internal import Base
internal import Platform

/// The secrets of `embed.secret_file`, as the file is now. A file that cannot be read has none, so that removing a
/// leaked secret always takes effect.
final class SecretFile: Sendable {
    private struct Reading: Sendable {
        let status: Files.Status?
        let secrets: [[UInt8]]
        let nanos: UInt64 = Clock.system.monotonicNanos()
    }

    /// RFC 7518, section 3.2.
    private static let secretBytesMin: Int = 32
    /// A file's size and time do not show every change, so it is also read again after this long.
    private static let ageNanosMax: UInt64 = 1_000_000_000

    private let path: String
    /// A pipe has no size, and can be read only once.
    private let isPipe: Bool
    private let last: Lock<Reading>

    /// Throws unless the file has a secret.
    init(_ path: String) throws(LeibrixError) {
        let status: Files.Status? = Files.status(path)
        let secrets: [[UInt8]] = try Self.secrets(in: path)
        (self.path, isPipe) = (path, status?.size == 0)
        last = Lock(Reading(status: status, secrets: secrets))
    }

    func current() -> [[UInt8]] {
        let old: Reading = last.withLock { $0 }
        let status: Files.Status? = Files.status(path)
        if isPipe || status == old.status && Clock.system.monotonicNanos() < old.nanos + Self.ageNanosMax {
            return old.secrets
        }
        var secrets: [[UInt8]] = []
        do throws(LeibrixError) {
            secrets = try Self.secrets(in: path)
            if secrets != old.secrets { Log.info("embed.secrets_read", .number("secrets", min(secrets.count, 2))) }
        } catch {
            if !old.secrets.isEmpty { Log.error("embed.no_secret", .text("error", error.description)) }
        }
        let reading: Reading = Reading(status: status, secrets: secrets)
        last.withLock { $0 = reading }
        return secrets
    }

    /// Two lines are two secrets if each is long enough. The whole text is always one, since base64 wraps long ones.
    private static func secrets(in path: String) throws(LeibrixError) -> [[UInt8]] {
        let whole: [UInt8] = trimmed(try Files.read(path)[...])
        guard whole.count >= secretBytesMin else {
            throw LeibrixError(
                .configuration, "the secret in \(path) is shorter than \(secretBytesMin) bytes",
                hint: "openssl rand -hex 32 makes one.")
        }
        let lines: [[UInt8]] = whole.split(separator: UInt8(ascii: "\n")).map(trimmed).filter { !$0.isEmpty }
        guard lines.count == 2, lines.allSatisfy({ $0.count >= secretBytesMin }) else { return [whole] }
        // A comment, or a leaked secret that was commented out, is a text that others can know.
        return lines.filter { $0.first != UInt8(ascii: "#") } + [whole]
    }

    private static func trimmed(_ text: ArraySlice<UInt8>) -> [UInt8] {
        var bytes: [UInt8] = Array(text.drop { $0 <= 32 })
        while let last = bytes.last, last <= 32 { bytes.removeLast() }
        return bytes
    }
}
