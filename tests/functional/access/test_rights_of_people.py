# SPDX-License-Identifier: Apache-2.0
"""Tries every route of /openapi.json as a person, as a read-only one, and as one who was removed."""

from base64 import b64encode

from access.test_rights import PUBLIC, EveryRoute
from support.cluster import slow
from support.sso_case import SsoTest


@slow
class RightsOfPeople(SsoTest, EveryRoute):
    """The objects belong to the namespace team1."""

    prefix, port = "persons", 24120
    options = {"LOGIN_FAILURES": "1000"}

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        for name in ("team1", "ops"):
            cls.admin.call("POST", "/auth/namespaces", {"namespace": name, "key_name": "k", "key": "secret"})
        cls.owner = cls.nodes[0].client("team1", "secret")
        cls.objects = cls.make_one_of_everything()

    def guarded_routes(self) -> list:
        return [(route, path) for route, path in self.routes() if route[:2] not in PUBLIC]

    def test_a_person_may_do_what_the_owner_may(self) -> None:
        self.walk(self.person(self.ann, self.invite(self.ann, "team1")), mine=False)
        type(self).objects = self.make_one_of_everything()

    def test_to_a_person_of_another_namespace_nothing_is_there(self) -> None:
        # She is in team1 too, but has not chosen it.
        self.invite(self.ann, "team1")
        ann = self.person(self.ann, self.invite(self.ann))
        before = self.rows()
        for route, path in self.routes():
            if "{" in route.path:
                self.refuse(ann, route, path)
        self.assertEqual(before, self.rows())

    def test_a_read_only_person_may_do_what_a_read_only_key_may(self) -> None:
        for namespace in ("team1", "system"):
            ann = self.person(self.ann, self.invite(self.ann, namespace, read_only=True))
            self.admin.call("POST", f"/auth/namespaces/{namespace}/keys",
                            {"key_name": self.mark, "key": self.mark, "read_only": True})
            key = self.nodes[0].client(namespace, self.mark)
            before = self.rows()
            for route, path in self.guarded_routes():
                with self.subTest(f"{namespace}: {route.method} {route.path}"):
                    allowed = self.ask(key, route, path).status if route.method == "GET" else 403
                    self.assertEqual(allowed, self.ask(ann, route, path).status)
            self.assertEqual(before, self.rows())

    def test_a_removed_person_may_do_nothing(self) -> None:
        ann = self.person(self.ann, self.invite(self.ann, "system"), self.nodes[1])
        self.admin.call("DELETE", f"/auth/sso/users/{self.ann}")
        self.wait_logged_out(ann)
        before = self.rows()
        for scheme, credentials in (("Bearer", ann.token), ("Basic", b64encode(f"system:{ann.key}".encode()).decode())):
            headers = {"Authorization": f"{scheme} {credentials}"}
            for route, path in self.guarded_routes():
                with self.subTest(f"{scheme}: {route.method} {route.path}"):
                    answer = ann.bare(route.method, path, self.description.body(route), headers)
                    self.assertEqual(401, answer.status, answer)
        self.assertEqual(before, self.rows())

    def test_an_administrator_whose_invitation_expires_cannot_change_the_provider(self) -> None:
        ann = self.person(self.ann, self.invite(self.ann, "system", expires_in=3600))
        for route, path in self.guarded_routes():
            if path.startswith("/auth/sso"):
                self.assertIn("has an expiry time", self.ask(ann, route, path, **self.better(route)).error)
        ann.refused(403, "POST", "/auth/namespaces/system/invitations", {"email": self.ann, "replace": True})
