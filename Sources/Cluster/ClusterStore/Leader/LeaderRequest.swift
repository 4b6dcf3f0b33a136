// What a worker asks the leader for, and the answer, as they lie in the store. A request outlives the leader that it was sent to: the next one
// finds it.
internal import Base
internal import Catalog
internal import ControlStore

enum LeaderRequest: Sendable {
    /// One definition: nil takes it away.
    struct Definition: Sendable, Hashable {
        /// Below `data/records/`.
        var path: String
        var value: String?
        /// What the worker knew of it. If that is no longer so, somebody else was faster.
        var was: String?
    }

    /// A set that a worker has loaded and checked.
    struct Proposal: Sendable {
        var dataset: TenantName
        /// Tells a dataset from an earlier one of its name.
        var createdMicros: Int64
        var mark: String?
        var epochs: [EpochRecord]
        /// The READY set that the worker knew before it asked the source.
        var known: Int64

        var json: JSON {
            [
                "tenant": .string(dataset.tenant), "dataset": .string(dataset.name), "created": .integer(createdMicros),
                "mark": .optional(mark), "known": .integer(known), "epochs": .array(epochs.map(\.json)),
            ]
        }
    }

    case define([Definition])
    /// All become READY, or none.
    case ready([Proposal])

    var text: String {
        let json: JSON =
            switch self {
            case .define(let definitions):
                ["define": .array(definitions.map { ["path": .string($0.path), "value": .optional($0.value), "was": .optional($0.was)] })]
            case .ready(let proposals) where proposals.count == 1: ["ready": proposals[0].json]
            // A leader of the previous release refuses this form, and never takes a part of it.
            case .ready(let proposals): ["ready_together": .array(proposals.map(\.json))]
            }
        return json.text()
    }

    /// nil for what `text` does not write.
    init?(_ text: String) {
        guard let json = try? JSON.parse(text) else { return nil }
        if let items = json["define"]?.array {
            self = .define(
                items.compactMap { item in
                    item["path"]?.string.map { Definition(path: $0, value: item["value"]?.string, was: item["was"]?.string) }
                })
        } else {
            let items: [JSON] = json["ready"].map { [$0] } ?? json["ready_together"]?.array ?? []
            let proposals: [Proposal] = items.compactMap { Proposal(json: $0) }
            guard !items.isEmpty, proposals.count == items.count else { return nil }
            self = .ready(proposals)
        }
    }
}

extension LeaderRequest.Proposal {
    fileprivate init?(json: JSON) {
        guard let tenant = json["tenant"]?.string, let dataset = json["dataset"]?.string,
            let created = json["created"]?.integer, let known = json["known"]?.integer,
            let epochs = json["epochs"]?.array
        else { return nil }
        self.init(
            dataset: TenantName(tenant, dataset), createdMicros: created, mark: json["mark"]?.string,
            epochs: epochs.compactMap { EpochRecord(json: $0) }, known: known)
    }
}

/// Done, with the token of each READY set that was proposed; or why not.
struct LeaderAnswer: Sendable {
    var result: Result<[Int64], LeibrixError>

    var text: String {
        switch result {
        case .success(let tokens):
            (["token": .integer(tokens.first ?? 0), "tokens": .array(tokens.map { .integer($0) })] as JSON).text()
        case .failure(let error):
            ([
                "code": .string(error.code.rawValue), "message": .string(error.message), "detail": .optional(error.detail), "hint": .optional(error.hint),
            ] as JSON).text()
        }
    }

    init(_ result: Result<[Int64], LeibrixError>) { self.result = result }

    init(_ text: String) {
        let json = (try? JSON.parse(text)) ?? .null
        if let token = json["token"]?.integer {
            result = .success(json["tokens"]?.array?.compactMap(\.integer) ?? [token])
        } else {
            result = .failure(
                LeibrixError(
                    ErrorCode(rawValue: json["code"]?.string ?? ErrorCode.internal.rawValue), json["message"]?.string ?? "the leader's answer cannot be read",
                    detail: json["detail"]?.string, hint: json["hint"]?.string))
        }
    }
}
