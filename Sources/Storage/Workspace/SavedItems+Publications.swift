// Each saved page has a second setting, of the kind `publication`, which is written and deleted with it:
//
//   an object   the page's `Publication`
//   null        it is not published
//   false       it was saved by a release without publishing, and was not published at the upgrade
//
// A page without one was saved by such a release, and opens to no token until `adoptEarlierPages` has decided.
public import Base
internal import Catalog
internal import ControlStore
public import ExploreSQL
public import Publishing
public import Visitors

/// All that a token's request needs from the control store.
public struct PublishedPage: Sendable {
    public let publication: Publication
    /// Without what names a column that was not published.
    public let model: ModelFile
}

/// How a page's relations are found when it is published.
public struct PageSources: Sendable {
    let inspector: any RelationInspector
    let described: [RelationName: [RelationFacts.Column]]

    /// `described` has the columns of datasets that this process has not loaded.
    public init(_ inspector: any RelationInspector, described: [RelationName: [RelationFacts.Column]] = [:]) {
        (self.inspector, self.described) = (inspector, described)
    }
}

extension SavedItems {
    /// An administrator's save publishes the page, with the options that it had. Anyone else's changes nothing for
    /// visitors. The answer is the item, with `not_published` where an administrator's page cannot be published.
    public func savePage(name: String, content: String, replaces: Bool, publishing sources: PageSources?)
        throws(LeibrixError) -> JSON
    {
        let all = try load()
        var stored = all[key(.page, name)] == nil ? JSON.null : all[key(.publication, name)] ?? JSON.null
        var reason: String?
        if user.isAdministrator, let sources {
            let options = stored.members == nil ? Publication.Options() : try Publication(json: stored).options
            do throws(LeibrixError) {
                stored = try record(content, options, all, sources).json
            } catch {
                // Its locked columns would be lost, and the next save would publish the page without them.
                guard options == Publication.Options() else { throw error }
                (stored, reason) = (JSON.null, error.message)
            }
        }
        let item = try save(.page, name: name, content: content, replaces: replaces, with: [write(stored, of: name)])
        guard let reason else { return item }
        return .object((item.members ?? []) + [JSON.Member("not_published", .string(reason))])
    }

    /// Publishes the page as it is saved.
    public func publish(_ name: String, _ options: Publication.Options, _ sources: PageSources) throws(LeibrixError)
        -> Publication
    {
        let all = try load()
        let publication = try record(try content(of: name, all), options, all, sources)
        try store.commit([write(publication.json, of: name)])
        return publication
    }

    public func unpublish(_ name: String) throws(LeibrixError) {
        _ = try content(of: name, try load())
        try store.commit([write(JSON.null, of: name)])
    }

    /// nil for a page that is not published.
    public func publication(of name: String) throws(LeibrixError) -> Publication? {
        let all = try load()
        _ = try content(of: name, all)
        return try publication(of: name, all)
    }

    /// The saved page's content, for an administrator who is about to publish it.
    public func contentToPublish(_ name: String) throws(LeibrixError) -> String { try content(of: name, try load()) }

    func publishedPage(_ name: String) throws(LeibrixError) -> PublishedPage? {
        let all = try load()
        guard all[key(.page, name)] != nil, let publication = try publication(of: name, all) else { return nil }
        let whole = try model(of: publication.page, all)
        return PublishedPage(publication: publication, model: try publication.visiblePart(of: whole))
    }

    /// Publishes the pages of earlier releases that an administrator owns. Returns the names of the others.
    /// `isComplete`: the inspector knows all of the tenant's relations, so one that it lacks does not exist.
    func adoptEarlierPages(_ inspector: any RelationInspector, isComplete: Bool) throws(LeibrixError) -> [String] {
        let all = try load()
        var withheld: [String] = []
        for (_, page) in all.filter({ $0.key.hasPrefix(key(.page, "")) }) {
            guard let name = page["name"]?.string, let content = page["content"]?.string else { continue }
            if let stored = all[key(.publication, name)] {
                if stored.bool == false { withheld.append(name) }
                continue
            }
            var stored = JSON.bool(false)
            let owner = inspector.role(named: page["owner"]?.string ?? "")
            if let owner, owner.isAdministrator, owner.tenant == user.tenant {
                do throws(LeibrixError) {
                    stored = try record(content, Publication.Options(), all, PageSources(inspector)).json
                } catch {
                    // Another worker, or a later start, may know the relation.
                    if error.code == .notReady || !isComplete {
                        withheld.append(name)
                        continue
                    }
                }
            }
            try store.commit([write(stored, of: name)])
            if stored.members == nil { withheld.append(name) }
        }
        return withheld.sorted()
    }

    private func record(
        _ content: String, _ options: Publication.Options, _ all: [String: JSON], _ sources: PageSources
    )
        throws(LeibrixError) -> Publication
    {
        let page = try PageDefinition(content)
        return try Publication(
            page, model: try model(of: page, all), options: options, tenant: user.tenant, sources.inspector,
            described: sources.described)
    }

    private func model(of page: PageDefinition, _ all: [String: JSON]) throws(LeibrixError) -> ModelFile {
        try ModelFile(try JSON.parse(all[key(.model, page.relations.root.sql)]?["content"]?.string ?? "{}"))
    }

    private func publication(of name: String, _ all: [String: JSON]) throws(LeibrixError) -> Publication? {
        guard let stored = all[key(.publication, name)], stored.members != nil else { return nil }
        return try Publication(json: stored)
    }

    /// Throws unless the user is an administrator, and the page exists.
    private func content(of name: String, _ all: [String: JSON]) throws(LeibrixError) -> String {
        guard user.isAdministrator else {
            throw LeibrixError(
                .permissionDenied, "only administrators may manage published pages", hint: "Ask one of your tenant.")
        }
        guard let content = all[key(.page, name)]?["content"]?.string else {
            throw LeibrixError(
                .undefinedObject, "there is no saved page \"\(name)\"", hint: "Save it in Explore first.")
        }
        return content
    }

    private func write(_ publication: JSON, of name: String) -> ControlWrite {
        .put(.setting(name: key(.publication, name), value: publication.text()))
    }
}
