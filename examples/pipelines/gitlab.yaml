# Copy it to .gitlab-ci.yml. docs/operate/teams.md#pipelines lists the variables that it needs.
variables:
  PULUMI_STACK: prod

default:
  image:
    name: pulumi/pulumi-nodejs-26:3.280.0
    entrypoint: [""]
  before_script:
    - apt-get update && apt-get install --yes --no-install-recommends curl git jq openssh-client
    - npm ci

# Its runner needs no route to the hosts.
plan:
  rules:
    # It runs the merge request's code with the stack's secrets, so it is only for people who may push to this project.
    - if: $CI_PIPELINE_SOURCE == "merge_request_event" && $CI_MERGE_REQUEST_SOURCE_PROJECT_ID == $CI_PROJECT_ID && $CI_MERGE_REQUEST_TARGET_BRANCH_NAME == $CI_DEFAULT_BRANCH
  script:
    - bash ci/cluster.sh plan || plan_status=$?
    - |
      curl --fail --silent --show-error --output /dev/null --header @- --data-urlencode body@plan.md \
        "$CI_API_V4_URL/projects/$CI_PROJECT_ID/merge_requests/$CI_MERGE_REQUEST_IID/notes" <<<"PRIVATE-TOKEN: $COMMENT_TOKEN"
    - exit "${plan_status:-0}"

.run:
  rules:
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH && $CI_PIPELINE_SOURCE != "schedule"
  # Runners with this tag must reach the hosts by SSH.
  tags: [cluster]
  # Its variables have the key that may write the state.
  environment: prod
  # A run waits for the one before it.
  resource_group: prod
  timeout: 6h

apply:
  extends: .run
  script:
    - bash ci/cluster.sh apply
  # The plan needs an approval.
  allow_failure: { exit_codes: 3 }
  artifacts:
    when: always
    reports: { dotenv: plan.env }

# Starting this job approves the plan in the log of `apply`.
approve:
  extends: .run
  needs: [apply]
  when: manual
  # Otherwise a pipeline that needs no approval would wait for one.
  allow_failure: true
  script:
    - bash ci/cluster.sh apply "$PLAN_ID"

check:
  rules:
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH && $CI_PIPELINE_SOURCE == "schedule" && $TASK != "patch"
  tags: [cluster]
  script:
    - bash ci/cluster.sh check

# It needs a monthly schedule with the variable TASK=patch. Choose a time when somebody is there.
patch:
  rules:
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH && $CI_PIPELINE_SOURCE == "schedule" && $TASK == "patch"
  tags: [cluster]
  # It waits for a run, which would hold the cluster's lock.
  resource_group: prod
  timeout: 6h
  script:
    - bash ci/cluster.sh patch
