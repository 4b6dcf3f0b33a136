// The browser's part of OpenID Connect's authorization code flow with PKCE.
import { Failure, request, setAuthorization } from "./api";

export interface Provider { authorization_endpoint: string; client_id: string }

const redirectURI = location.origin + location.pathname;
const base64 = (data: Uint8Array) => btoa(String.fromCharCode(...data));
const base64url = (data: Uint8Array) => base64(data).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
const random = () => base64url(crypto.getRandomValues(new Uint8Array(32)));

const basic = (user: string, password: string) =>
  `Basic ${base64(new TextEncoder().encode(`${user}:${password}`))}`;

/** The password stays in memory. A ticket replaces it after a reload; a user whom loopback trusts needs none. */
export async function signInWithPassword(user: string, password: string) {
  const credentials = basic(user, password);
  setAuthorization(credentials);
  const afterReload = await request("POST", "/auth/ticket", { body: "" }).then(
    async (response) => `Ticket ${(await response.json()).ticket}`,
    (error: Failure) => (error.status === 403 ? basic(user, "") : Promise.reject(error)),
  );
  setAuthorization(credentials, afterReload);
}

export async function startSignIn({ authorization_endpoint, client_id }: Provider) {
  if (!isSecureContext) throw new Error("Single sign-on needs https.");
  const [state, verifier] = [random(), random()];
  sessionStorage.setItem(`sign-in ${state}`, verifier);
  // The provider returns to the console's root, and a link to an Explore page must still open that page.
  sessionStorage.setItem("sign-in page", location.hash);
  const digest = new Uint8Array(await crypto.subtle.digest("SHA-256", new TextEncoder().encode(verifier)));
  const url = new URL(authorization_endpoint);
  const parameters = {
    response_type: "code", scope: "openid profile email", client_id, state, redirect_uri: redirectURI,
    code_challenge: base64url(digest), code_challenge_method: "S256",
  };
  for (const [name, value] of Object.entries(parameters)) url.searchParams.set(name, value);
  location.assign(url);
}

/** Does nothing unless the provider has just sent the browser back. */
export async function finishSignIn() {
  const answer = new URLSearchParams(location.search);
  if (!answer.has("state")) return;
  history.replaceState(null, "", redirectURI + (sessionStorage.getItem("sign-in page") ?? ""));
  const key = `sign-in ${answer.get("state")}`;
  const verifier = sessionStorage.getItem(key);
  sessionStorage.removeItem(key);
  if (!verifier) throw new Error("This sign-in was not started in this tab. Try again.");
  if (!answer.has("code")) throw new Error(answer.get("error_description") ?? "The identity provider refused.");
  const body = JSON.stringify({ code: answer.get("code"), code_verifier: verifier, redirect_uri: redirectURI });
  const { token } = await (await request("POST", "/auth/sso", { body })).json();
  setAuthorization(`Bearer ${token}`);
}
