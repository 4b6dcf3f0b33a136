// What a worker and its tenants' processes tell each other, as JSON. The tenant is implied by the link.
package import Base
package import Catalog
internal import ClusterStore
package import ControlStore
package import Coordination

/// What one process contributes to its worker's report.
package struct Holdings: Sendable, Equatable {
    /// The source's mark of each dataset that can be read.
    package var published: [TenantName: String?]
    package var homes: Set<String>
    package var copies: [String: String]
    package var parts: [HomeID: PartStatus]
    package var marks: [HomeID: [CopyMark]]

    package init(
        published: [TenantName: String?] = [:], homes: Set<String> = [], copies: [String: String] = [:],
        parts: [HomeID: PartStatus] = [:], marks: [HomeID: [CopyMark]] = [:]
    ) {
        (self.published, self.homes, self.copies, self.parts, self.marks) = (published, homes, copies, parts, marks)
    }
}

extension Holdings {
    /// What is left on the disk without the process.
    package var unserved: Holdings {
        Holdings(copies: copies, parts: parts.mapValues { PartStatus(copy: $0.copy) }, marks: marks)
    }

    package var json: JSON {
        [
            "published": .object(published.map { JSON.Member($0.name, .optional($1)) }),
            "home": .bool(!homes.isEmpty), "copy": .optional(copies.values.first), "parts": PartStatus.json(parts),
            "marks": CopyMark.json(marks),
        ]
    }

    package init(json: JSON, of tenant: String) {
        self.init(homes: json["home"]?.bool == true ? [tenant] : [])
        copies[tenant] = json["copy"]?.string
        parts = PartStatus.all(in: json["parts"]).filter { $0.key.tenant == tenant }
        marks = CopyMark.all(in: json["marks"]).filter { $0.key.tenant == tenant }
        for member in json["published"]?.members ?? [] {
            published[TenantName(tenant, member.name)] = .some(member.value.string)
        }
    }
}

extension DatasetAssignment {
    package var json: JSON { ["held": .bool(isHeld), "token": .integer(token), "mark": .optional(mark)] }

    package init(json: JSON) {
        self.init(isHeld: json["held"]?.bool ?? false, token: json["token"]?.integer ?? 0, mark: json["mark"]?.string)
    }
}

extension ClusterChange {
    /// nil if nothing of it is kept.
    package func json(keeping isKept: (ControlKey) -> Bool) -> JSON? {
        func names(_ datasets: [TenantName]) -> [JSON] {
            datasets.filter { isKept(.dataset($0)) }.map { .string($0.name) }
        }
        let (kind, items): (String, [JSON]) =
            switch self {
            case .records(let writes): ("records", writes.filter { isKept($0.key) }.map(\.json))
            case .assigned(let datasets): ("assigned", names(datasets))
            case .behind(let dataset): ("behind", names([dataset]))
            case .unrecorded(let dataset): ("unrecorded", names([dataset]))
            case .updated: ("updated", [])
            }
        return items.isEmpty ? nil : ["kind": .string(kind), "items": .array(items)]
    }

    package init?(json: JSON, of tenant: String) {
        let items = json["items"]?.array ?? []
        let datasets = items.compactMap(\.string).map { TenantName(tenant, $0) }
        switch (json["kind"]?.string, datasets.first) {
        case ("records", _): self = .records(items.compactMap { ControlWrite(json: $0) })
        case ("assigned", _): self = .assigned(datasets)
        case ("behind", let dataset?): self = .behind(dataset)
        case ("unrecorded", let dataset?): self = .unrecorded(dataset)
        default: return nil
        }
    }
}
