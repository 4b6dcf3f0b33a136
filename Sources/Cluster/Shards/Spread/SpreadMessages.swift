// What workers ask each other about datasets that are spread by date. A link of kind "spread" belongs to one tenant and
// carries one request after another, since opening a link costs more than a dashboard's stage.
//
//   request   one frame: JSON, a zero byte, and for a stage its bytes
//   answer    frames, each ending with a byte that says what it is
//
//   "do"        pieces of the answer
//   stage N     what StageRun gives for these periods at this mark
//   describe    a ShareSummary of the same
//   follow      an empty one, when the worker has loaded its periods at the cluster's candidate
//   refresh     the same, and then at the source's newest state
//   check       an empty one; it fails as the worker's last load did
internal import Base
internal import Coordination

enum SpreadFrame: UInt8 {
    case piece, lastPiece, failure
    /// In the place of an answer: the periods that the worker lacks at the mark, or none if it lacks the mark.
    case lacking
}

struct SpreadRequest: Sendable {
    enum Action: String { case stage, describe, follow, refresh, check }

    let action: Action
    let version: ShardedVersion
    let periods: Set<Int64>
    let body: [UInt8]

    init(_ action: Action, _ version: ShardedVersion, periods: [Int64] = [], body: [UInt8] = []) {
        (self.action, self.version, self.periods, self.body) = (action, version, Set(periods), body)
    }

    func frame(_ stages: StageVersion) -> [UInt8] {
        var version = version
        version.workers = nil
        let head: JSON = [
            "do": .string(stages.encoded(action.rawValue)), "version": version.json,
            "periods": .string(PeriodList.text(periods)),
        ]
        return Array(head.text().utf8) + [0] + body
    }

    init(frame: [UInt8], _ stages: StageVersion) throws(LeibrixError) {
        guard let end = frame.firstIndex(of: 0), let head = try? JSON.parse(utf8: Array(frame[..<end])),
            let action = Action(rawValue: try stages.decoded(head["do"]?.string ?? "")),
            let periods = head["periods"]?.string,
            let version = head["version"].flatMap(ShardedVersion.init(json:))
        else {
            throw LeibrixError(
                .protocolViolation, "a request for a spread dataset cannot be read",
                hint: "Bring all workers to one release.")
        }
        (self.action, self.version, self.periods) = (action, version, PeriodList.periods(periods))
        body = Array(frame[(end + 1)...])
    }
}
