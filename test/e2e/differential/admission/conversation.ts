/** What the admission conversations share. Each runs against a real API server and against the simulator. */
export interface Answer {
  readonly code: number
  readonly warnings: readonly string[]
  readonly body: {
    readonly message?: string
    readonly reason?: string
    readonly metadata?: Readonly<Record<string, unknown>>
    readonly spec?: Readonly<Record<string, unknown>>
    readonly [field: string]: unknown
  }
}
export interface Client {
  send(method: string, path: string, body?: object): Promise<Answer>
  /** Stores a ValidatingAdmissionPolicy. A real server evaluates stored expressions that it would not yet accept. */
  storePolicy(policy: { readonly metadata: { readonly name: string } }): Promise<unknown>
  /** Waits until admission sees the objects written so far. */
  settle(): Promise<unknown>
}
export type Results = Record<string, unknown>
export type Conversation = (client: Client) => Promise<Results>

export const POLICY_API = '/apis/admissionregistration.k8s.io/v1'
export const CORE_API = '/api/v1/namespaces/default'

export const matchResources = (resources: readonly string[], operations = ['CREATE']) => ({
  resourceRules: [{ apiGroups: ['*'], apiVersions: ['*'], operations, resources }],
})
export const summarize = ({ code, body, warnings }: Answer) => ({ code, message: body.message, warnings })

export const parseWarnings = (header: unknown = ''): readonly string[] =>
  [...String(header).matchAll(/299 - ("(?:[^"\\]|\\.)*")/g)].map(([, text = '']) => JSON.parse(text))
