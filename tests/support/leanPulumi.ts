// Jest loads Pulumi's SDK again for every test file. Two thirds of that time go to the serialization of functions, which brings the
// TypeScript compiler and npm's dependency resolver, and which the product does not use. A call of it would fail.
jest.mock("@pulumi/pulumi/runtime/closure/serializeClosure", () => ({}));
jest.mock("@pulumi/pulumi/runtime/closure/codePaths", () => ({}));
