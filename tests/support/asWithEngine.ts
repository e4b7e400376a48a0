// On mocks the product leaves out its hooks and does not read the state. Its own tests are about both: see registrations.ts.
jest.mock("../../components/engine/isMocked", () => ({ isMocked: () => false }));
