import { drainRbac } from "../../../components/kubernetes/render/drainRbac";
import { testGoldens } from "../../support/golden";

testGoldens("drainRbac", { "rbac.yaml": drainRbac });
