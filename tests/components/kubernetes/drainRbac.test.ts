import { drainRbac } from "../../../components/render/kubernetes/addonParameters";
import { testGoldens } from "../../support/golden";

testGoldens("drainRbac", { "rbac.yaml": drainRbac });
