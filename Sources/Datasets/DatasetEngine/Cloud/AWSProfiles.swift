// Profiles that assume a role. DuckDB's extension would assume it with the process's default identity, whatever
// `source_profile` says, so the shared files are read here, and STS is asked with the credentials that they name.
internal import AWSSigning
internal import Base
internal import Catalog
internal import HTTPClient
internal import Platform

struct AWSProfiles {
    /// Credentials, by the names of a catalog's options.
    typealias Keys = [String: String]
    /// Asks the AWS SDK, with these further parameters of DuckDB's CREATE SECRET.
    typealias Lookup = (String) throws(LeibrixError) -> Keys

    private static let rolesMax: Int = 8
    /// The SDK has a container's role only in its default chain.
    private static let credentialSources: [String: String] = [
        "Environment": ", CHAIN 'env'", "Ec2InstanceMetadata": ", CHAIN 'instance'", "EcsContainer": "",
    ]

    private let environment: [String]
    private var profiles: [String: [String: String]] = [:]

    init(environment: [String]) {
        self.environment = environment
        let folder: String = (variable("HOME") ?? "") + "/.aws/"
        add(variable("AWS_CONFIG_FILE") ?? folder + "config")
        add(variable("AWS_SHARED_CREDENTIALS_FILE") ?? folder + "credentials")
    }

    private func variable(_ name: String) -> String? {
        let value: Substring? = environment.first { $0.hasPrefix(name + "=") }?.dropFirst(name.count + 1)
        return value.flatMap { $0.isEmpty ? nil : String($0) }
    }

    private mutating func add(_ path: String) {
        func trimmed(_ text: Substring) -> String {
            text.split(whereSeparator: \.isWhitespace).prefix { $0.first != "#" && $0.first != ";" }.joined(
                separator: " ")
        }
        var section: String = ""
        // Settings that are indented below a line such as "s3 =" are that service's. Its endpoint is not STS's.
        var groupIndent: Int = .max
        for text in String(decoding: (try? Files.read(path)) ?? [], as: UTF8.self).split(whereSeparator: \.isNewline) {
            let (line, indent): (String, Int) = (trimmed(text), text.prefix(while: \.isWhitespace).count)
            guard !line.isEmpty, indent <= groupIndent || line.hasPrefix("[") else { continue }
            groupIndent = line.drop { $0 != "=" } == "=" ? indent : .max
            if line.hasPrefix("[") {
                section = String(trimmed(line.dropFirst().prefix { $0 != "]" }).trimmingPrefix("profile "))
            } else if let sign = line.firstIndex(of: "=") {
                profiles[section, default: [:]][trimmed(line[..<sign]).lowercased()] = trimmed(
                    line[sign...].dropFirst())
            }
        }
    }

    /// Without a name, an identity in the environment comes before the default profile, as in the SDK.
    func credentials(of name: String?, _ lookup: Lookup) throws(LeibrixError) -> Keys {
        if let name { return try credentials(of: name, depth: 0, lookup) }
        let usual: String = variable("AWS_PROFILE") ?? "default"
        guard variable("AWS_ACCESS_KEY_ID") == nil, variable("AWS_WEB_IDENTITY_TOKEN_FILE") == nil,
            profiles[usual]?["source_profile"] != nil
        else { return try lookup("") }
        return try credentials(of: usual, depth: 0, lookup)
    }

    private func credentials(of name: String, depth: Int, _ lookup: Lookup) throws(LeibrixError) -> Keys {
        let profile: [String: String] = profiles[name] ?? [:]
        // A source's own keys end the chain, which lets a profile be its own source.
        if depth > 0, let key = profile["aws_access_key_id"] {
            return [
                "key": key, "secret": profile["aws_secret_access_key"], "session_token": profile["aws_session_token"],
            ].compactMapValues { $0 }
        }
        guard profile["role_arn"] != nil else {
            return try lookup(", CHAIN 'config;sso;process', PROFILE \(sqlString(name))")
        }
        guard depth < Self.rolesMax else {
            throw Self.failure("source_profile leads through more than \(Self.rolesMax) roles")
        }
        if let source = profile["source_profile"] {
            return try assume(profile, as: try credentials(of: source, depth: depth + 1, lookup))
        }
        if profile["web_identity_token_file"] != nil { return try assume(profile, as: nil) }
        guard let source = profile["credential_source"].map({ Self.credentialSources[$0] }) ?? "" else {
            throw Self.failure("profile \(name) has an unknown credential_source")
        }
        return try assume(profile, as: try lookup(source))
    }

    /// Without `keys`, the profile's web identity token is the proof.
    private func assume(_ profile: [String: String], as keys: Keys?) throws(LeibrixError) -> Keys {
        let action: String = keys == nil ? "AssumeRoleWithWebIdentity" : "AssumeRole"
        var form: [String: String] = [
            "Action": action, "Version": "2011-06-15", "RoleSessionName": profile["role_session_name"] ?? "leibrix",
        ]
        (form["RoleArn"], form["ExternalId"]) = (profile["role_arn"], profile["external_id"])
        if keys == nil, let path = profile["web_identity_token_file"] {
            form["WebIdentityToken"] = String(decoding: try Files.read(path), as: UTF8.self).filter { !$0.isWhitespace }
        }
        let region: String =
            variable("AWS_REGION") ?? variable("AWS_DEFAULT_REGION") ?? profile["region"] ?? "us-east-1"
        let address: String? =
            variable("AWS_ENDPOINT_URL_STS") ?? variable("AWS_ENDPOINT_URL") ?? profile["endpoint_url"]
        let service: HTTPService = try HTTPService(address ?? CatalogSpec.awsAddress(of: "sts", region: region))
        let body: [UInt8] = Array(AWSSigner.query(form).utf8)
        var fields: [String] = ["Content-Type: application/x-www-form-urlencoded"]
        if let keys {
            fields += AWSSigner(
                service: "sts", region: region, key: keys["key"] ?? "", secret: keys["secret"] ?? "",
                sessionToken: keys["session_token"]
            )
            .fields("POST", host: service.hostField, path: service.basePath + "/", query: "", body: body)
        }
        let response: HTTPService.Response = try service.response(
            "POST", "/", fields: fields, body: body, HTTPEnvironment(environment))
        let answer: XMLNode? = XMLNode.parse(response.body)
        guard let granted = answer?[action + "Result"]?["Credentials"], let key = granted["AccessKeyId"]?.text else {
            throw Self.failure(
                "STS answered \(response.status) \(answer?["Error"]?["Code"]?.text ?? "") for \(form["RoleArn"] ?? "")")
        }
        return [
            "key": key, "secret": granted["SecretAccessKey"]?.text, "session_token": granted["SessionToken"]?.text,
            "region": region,
        ].compactMapValues { $0 }
    }

    private static func failure(_ message: String) -> LeibrixError {
        LeibrixError(.sourceUnavailable, message, hint: "Check the server's AWS config file.")
    }
}
