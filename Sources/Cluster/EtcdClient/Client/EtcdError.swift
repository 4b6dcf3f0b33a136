public import Base

/// What went wrong between us and etcd. None of it says anything of the data: whoever serves goes on serving.
public struct EtcdError: Error, Sendable, CustomStringConvertible {
    public enum Kind: Sendable, Hashable {
        /// No member answered, or none has a leader.
        case unavailable
        /// A write was sent and no answer came: it may have been done.
        case outcomeUnknown
        /// The watch or read begins before what is kept.
        case compacted
        /// The lease has ended.
        case leaseGone
        /// The quota is reached: only deletes, compaction and defragmentation help.
        case noSpace
        /// Anything else that etcd refuses.
        case refused
    }

    public let kind: Kind
    public let reason: String
    /// A watch had nothing to tell for as long as it may be silent, which need not be an outage.
    package private(set) var isSilentWatch: Bool = false

    package init(_ kind: Kind, _ reason: String, isSilentWatch: Bool = false) {
        self.isSilentWatch = isSilentWatch
        self.kind = kind
        self.reason = reason
    }

    /// nil for an answer that is none.
    init?(status: Int, _ answer: JSON) {
        let message = answer["message"]?.string ?? answer["error"]?.string ?? answer.string ?? "status \(status)"
        let code = answer["code"]?.integer
        guard status != 200 || answer["error"] != nil else { return nil }
        reason = message
        if message.contains("compacted") {
            kind = .compacted
        } else if message.contains("lease not found") {
            kind = .leaseGone
        } else if message.contains("database space exceeded") {
            kind = .noSpace
        } else {
            // 4: deadline exceeded, 14: unavailable (no leader, leader changed, stopping), 1: cancelled.
            kind = [1, 4, 14].contains(code) || status == 503 || status == 504 || status == 502 ? .unavailable : .refused
        }
    }

    /// The request exceeds etcd's --max-request-bytes.
    public var isTooLarge: Bool { reason.contains("request is too large") || reason.contains("larger than max") }

    /// The member may have proposed it all the same.
    var isUnknown: Bool { !reason.contains("no leader") }

    public var description: String { "etcd: \(reason)" }

    /// For those who asked for more than etcd.
    public var asLeibrixError: LeibrixError {
        switch kind {
        case .unavailable:
            LeibrixError(
                .notReady, "the cluster's store does not answer", detail: reason, hint: "What is served goes on; changes wait until a majority of the masters is back.")
        case .outcomeUnknown:
            LeibrixError(.notReady, "the cluster's store did not say whether a change was made", detail: reason, hint: "Look whether it was, then try again.")
        case .noSpace:
            LeibrixError(.diskFull, "the cluster's store is full", detail: reason, hint: "The leading master makes room by itself; etcd's quota may have to be raised.")
        case .refused where isTooLarge:
            LeibrixError(
                .limitExceeded, "the record is too large for the cluster's store", detail: reason,
                hint: "Use fewer epochs (a coarser granularity, a shorter range), or raise etcd's --max-request-bytes.")
        case .compacted, .leaseGone, .refused: LeibrixError(.internal, "the cluster's store refused a call", detail: reason)
        }
    }
}

extension EtcdClient {
    /// What came of some calls, for those who go on either way.
    public func attempt<T>(_ body: () throws(EtcdError) -> T) -> Result<T, EtcdError> {
        do throws(EtcdError) { return .success(try body()) } catch { return .failure(error) }
    }
}
