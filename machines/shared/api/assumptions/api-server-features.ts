/** The part of the registry in `features.ts` that concerns the API server and its extensions. */

import type { SimulationGap } from '#runtime/actor/contract'

export const API_SERVER_GAPS = {
  'admission-webhook': {
    category: 'assumed',
    assumed: 'A webhook that a simulated pod serves allows every request unchanged, unless the call fails.',
    override: 'Supply its logic as a function in the `webhooks.admission` option.',
  },
  'conversion-webhook': {
    category: 'assumed',
    assumed: 'A conversion webhook that a simulated pod serves changes only `apiVersion`.',
    override: 'Supply its logic as a function in the `webhooks.conversion` option.',
  },
  'webhook-ca-bundle': {
    category: 'assumed',
    assumed:
      'A webhook whose `caBundle` is missing or has no certificate is trusted, because something injects a valid one later.',
    override: 'Set the `caBundle`, or check on a real cluster that a job or cert-manager injects it.',
  },
  'webhook-endpoint': {
    category: 'assumed',
    assumed:
      "A webhook's Service answers at once if it leads to a fake node or to an address that is not simulated. Without `systemPods`, a call reaches a Service with `internalTrafficPolicy: Local` on any node.",
    override: "Run the webhook's pod on an ordinary node. For a `Local` Service, set `systemPods: true`.",
  },
  'converted-field-ownership': {
    category: 'unmodelled',
    assumed:
      'Server-side apply compares field paths without converting them: it misses conflicts and removals of fields that another version names differently.',
    override: 'Write each object in one API version.',
  },
  'apply-migration': {
    category: 'assumed',
    assumed:
      'A server-side apply keeps the fields that it omits and an earlier client-side apply has set. The real kubectl removes them.',
    override: 'Use `--server-side` from the first apply on.',
  },
  'converted-field-selector': {
    category: 'unmodelled',
    assumed: 'Field selectors are evaluated on stored objects, before the conversion webhook is called.',
    override: 'Select in the storage version, or by labels.',
  },
  'webhook-url': {
    category: 'unmodelled',
    assumed: 'A webhook URL is called only while the cluster is served: the object was accepted unchanged.',
    override: 'Use `orrery serve`, or supply a function in the `webhooks` option.',
  },
  'api-service': {
    category: 'unmodelled',
    assumed: 'An APIService is Available while it has a ready endpoint, but its API is neither discovered nor served.',
    override: 'For metrics.k8s.io use the `metricsServer` option; test other APIs on a real cluster.',
  },
  'node-authorizer': {
    category: 'unmodelled',
    assumed:
      'A node may do anything except approve or sign certificates: the Node authorizer and NodeRestriction do not limit it.',
    override: 'Test the permissions of nodes on a real cluster.',
  },
  audit: {
    category: 'assumed',
    assumed: 'There is no audit log: what Pod Security or an admission policy only audits is not shown.',
    override: 'Also warn of it, with the label `pod-security.kubernetes.io/warn` or the action `Warn`.',
  },
  'admission-scope': {
    category: 'assumed',
    assumed:
      'Admission does not see access and token reviews, and does not mutate Evictions, CONNECT options or webhook configurations.',
    override: 'Test these rules on a real cluster.',
  },
  'validation-rule': {
    category: 'assumed',
    assumed:
      'The formats `bsonobjectid`, `isbn`, `creditcard` and `rgbcolor` accept any string, and CEL takes no offset as a time zone.',
    override: 'Use a `pattern`, or a named time zone.',
  },
  'certificate-request': {
    category: 'assumed',
    assumed: 'The signature of a certificate request is valid. A malformed request fails only when it is signed.',
    override: 'Check the request with `openssl req -verify`.',
  },
  'ip-family': {
    category: 'assumed',
    assumed:
      'The cluster has only IPv4: a Service that prefers dual stack gets one address, and one that requires IPv6 is rejected.',
    override: 'Test IPv6 on a real cluster.',
  },
  'bootstrap-repair': {
    category: 'assumed',
    assumed:
      'An edit of the `kubernetes` Service or its endpoints stays, where the real API server may undo it within 10 s.',
    override: 'Delete the object, which restores it.',
  },
  'api-warning': {
    category: 'assumed',
    assumed:
      'The API server fills no `status.typeChecking`. It omits the warnings for a TLS key that does not match, unchanged invalid values, unknown fields in a JSON patch over HTTP, and those of webhooks on CONNECT.',
    override: 'Look for these warnings on a real cluster.',
  },
  'api-path': {
    category: 'unmodelled',
    assumed: 'The API server answers 404 for its metrics, OIDC discovery, `/flagz`, `/statusz` and the index of paths.',
    override: 'Verify tokens with a TokenReview, and read the other paths on a real cluster.',
  },
} as const satisfies Readonly<Record<string, SimulationGap>>
