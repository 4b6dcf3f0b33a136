// Keeps a process's TLS contexts up to date with their files. The files are compared by content every second, which
// notices every way of replacing them: in place, by rename, or by the swap of a folder's link that Kubernetes does.
// New files are used only if they parse, belong together, are valid now and, in a cluster, are signed by its authority.
// Until then the old ones stay in use, and the new ones are tried again.
package import Base
internal import Platform
package import Reactor

package final class Certificates: Sendable {
    /// What a context's owner has dropped is no longer watched.
    private struct Context: Sendable {
        weak var server: TLSContext?
        weak var client: TLSClientContext?

        var isInUse: Bool { server != nil || client != nil }
    }

    private struct Copy: Sendable {
        let directory: String
        let authorityChanged: @Sendable () -> Void
    }

    private struct Watched: Sendable {
        /// What is in use.
        var contents: CertificateFiles.Contents?
        var expiresAtSeconds: Int64?
        var contexts: [Context] = []
        var copy: Copy?
        /// Why the files on disk are not those in use.
        var failure: String?
    }

    package static let shared = Certificates()
    private static let checkMS = 1_000

    private let watched = Lock<[CertificateFiles: Watched]>([:])
    private let ticker = Lock<Ticker?>(nil)
    /// All reloads run here, one at a time.
    private let reloads = BlockingPool(name: "certificates", threads: 1)

    package func server(_ files: CertificateFiles, applicationProtocols: [String] = []) throws(LeibrixError)
        -> TLSContext
    {
        let contents = try? files.read()
        let context = try TLSContext(
            certificateFile: files.certificate, keyFile: files.key, applicationProtocols: applicationProtocols)
        watch(files, contents, Context(server: context))
        return context
    }

    package func client(_ files: CertificateFiles) throws(LeibrixError) -> TLSClientContext {
        let contents = try? files.read()
        let context = try TLSClientContext(
            roots: files.authority, certificateFile: files.certificate, keyFile: files.key)
        watch(files, contents, Context(client: context))
        return context
    }

    /// Keeps `CertificateFiles.lastGood(in:)` up to date, for files that a context already uses.
    package func keepCopy(
        of files: CertificateFiles, in directory: String, authorityChanged: @escaping @Sendable () -> Void = {}
    ) throws(LeibrixError) {
        try CertificateFiles.keep(try files.read(), in: directory)
        watched.withLock { $0[files]?.copy = Copy(directory: directory, authorityChanged: authorityChanged) }
    }

    /// For SIGHUP: checks now, and reports a failure again.
    func reloadNow() { reloads.start { [self] in check(repeatsFailures: true) } }

    package func publish(to metrics: MetricsRegistry) {
        metrics.computed("leibrix_tls_reload_failures", "Certificates whose new files were refused.") { [self] in
            watched.withLock { $0.values.count { $0.failure != nil } }
        }
        metrics.computed("leibrix_tls_expiry_seconds", "Unix time of the first expiry of a certificate in use, or 0.") {
            [self] in Int(watched.withLock { $0.values.compactMap(\.expiresAtSeconds).min() } ?? 0)
        }
    }

    /// `contents` were read before the context was made, so a change in between causes a reload.
    private func watch(_ files: CertificateFiles, _ contents: CertificateFiles.Contents?, _ context: Context) {
        let expiry = try? files.inspect().expiresAtSeconds
        watched.withLock {
            $0[files, default: Watched(contents: contents, expiresAtSeconds: expiry)].contexts.append(context)
        }
        ticker.withLock { ticker in
            guard ticker == nil else { return }
            ticker = Ticker(name: "certificates", milliseconds: Self.checkMS) { [self] in
                if reloads.queued == 0 { reloads.start { self.check(repeatsFailures: false) } }
            }
        }
    }

    private func check(repeatsFailures: Bool) {
        let all = watched.withLock { watched in
            watched = watched.filter { $0.value.contexts.contains(where: \.isInUse) }
            return watched
        }
        for (files, known) in all {
            var failure: String?
            do throws(LeibrixError) { try reload(files, known) } catch { failure = error.message }
            watched.withLock { $0[files]?.failure = failure }
            if let failure, repeatsFailures || failure != known.failure {
                Log.error("tls.reload-failed", .text("certificate", files.certificate), .text("reason", failure))
            }
        }
    }

    private func reload(_ files: CertificateFiles, _ known: Watched) throws(LeibrixError) {
        let contents = try files.read()
        guard contents != known.contents else { return }
        let inspection = try files.inspect()
        if let problem = inspection.problem { throw LeibrixError(.configuration, problem) }
        // What was inspected may not be what was read.
        guard try files.read() == contents else { return }
        for context in known.contexts {
            try context.server?.reload()
            try context.client?.reload()
        }
        if let copy = known.copy {
            try CertificateFiles.keep(contents, in: copy.directory)
            if contents.authority != known.contents?.authority { copy.authorityChanged() }
        }
        watched.withLock {
            $0[files]?.contents = contents
            $0[files]?.expiresAtSeconds = inspection.expiresAtSeconds
        }
        Log.info("tls.reloaded", .text("certificate", files.certificate))
    }
}
