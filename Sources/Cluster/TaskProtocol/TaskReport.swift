package import Base

/// What a task of sharded sources tells its tenant's home, several times a second. Objects are named by the
/// identifiers that the home has given them.
package struct TaskReport: Sendable, Hashable {
    /// How one source, stream or sink is doing in the task.
    package struct Status: Sendable, Hashable {
        package var state: String
        package var error: String?
        /// Why it could not be created, or could not reach its target at first.
        package var refusal: LeibrixError?
        package var rows: Int64 = 0
        /// Unread offsets of a source, or unwritten rows of a sink.
        package var lag: Int64?
        package var badRecords: Int64 = 0

        package init(state: String, error: String? = nil) { (self.state, self.error) = (state, error) }
    }

    /// The event time of one source in the task.
    package struct SourceTime: Sendable, Hashable {
        /// What follows from the task's own rows; nil before the first.
        package var watermark: Int64?
        /// How long it has had nothing to read; 0 while it has a backlog or does not run.
        package var silenceMS: Int64

        package init(watermark: Int64?, silenceMS: Int64) { (self.watermark, self.silenceMS) = (watermark, silenceMS) }

        package var isIdle: Bool { silenceMS >= TaskLimits.idleMS }
    }

    package var group: String
    package var index: Int
    package var term: Int64
    /// The version of the definitions that it has applied.
    package var version = ""
    /// An object that is still starting has none.
    package var statuses: [String: Status] = [:]
    package var times: [String: SourceTime] = [:]
    /// By cut: a watermark such that the home has all rows that came before it.
    package var delivered: [String: Int64] = [:]

    package init(group: String, index: Int, term: Int64) { (self.group, self.index, self.term) = (group, index, term) }
}

extension TaskReport {
    package var json: JSON {
        let times = times.map { name, time in
            JSON.Member(name, ["watermark": .optional(time.watermark), "silence": .integer(time.silenceMS)])
        }
        return [
            "group": .string(group), "index": .integer(Int64(index)), "term": .integer(term),
            "version": .string(version), "statuses": .object(statuses.map { JSON.Member($0, $1.json) }),
            "times": .object(times), "delivered": .object(delivered.map { JSON.Member($0, .integer($1)) }),
        ]
    }

    package init?(json: JSON) {
        guard let group = json["group"]?.string, let index = json["index"]?.integer, let term = json["term"]?.integer
        else { return nil }
        self.init(group: group, index: Int(index), term: term)
        version = json["version"]?.string ?? ""
        for member in json["statuses"]?.members ?? [] { statuses[member.name] = Status(json: member.value) }
        for member in json["delivered"]?.members ?? [] { delivered[member.name] = member.value.integer }
        for member in json["times"]?.members ?? [] {
            times[member.name] = SourceTime(
                watermark: member.value["watermark"]?.integer, silenceMS: member.value["silence"]?.integer ?? 0)
        }
    }
}

extension TaskReport.Status {
    fileprivate var json: JSON {
        let refusal: JSON? = refusal.map {
            ["code": .string($0.code.rawValue), "message": .string($0.message), "hint": .optional($0.hint)]
        }
        return [
            "state": .string(state), "error": .optional(error), "refusal": refusal ?? .null, "rows": .integer(rows),
            "lag": .optional(lag), "bad": .integer(badRecords),
        ]
    }

    fileprivate init(json: JSON) {
        self.init(state: json["state"]?.string ?? "", error: json["error"]?.string)
        (rows, lag, badRecords) = (json["rows"]?.integer ?? 0, json["lag"]?.integer, json["bad"]?.integer ?? 0)
        if let given = json["refusal"], let code = given["code"]?.string, let message = given["message"]?.string {
            refusal = LeibrixError(ErrorCode(rawValue: code), message, hint: given["hint"]?.string)
        }
    }
}
