# frozen_string_literal: true

module Holdfast
  module Logins
    # Tells whether a request has verified the credentials of the user whom it logs in.
    module DeviseProof
      # The actions that log in their `resource` after they have verified a password, a second factor or a link.
      ACTIONS = {
        'Devise::SessionsController' => 'create', 'Devise::RegistrationsController' => 'create',
        'Devise::PasswordsController' => 'update', 'Devise::ConfirmationsController' => 'show',
        'Devise::UnlocksController' => 'show', 'Devise::InvitationsController' => 'update'
      }.freeze

      # Notes the very object whose password was right. An administrator's own password proves nothing about another.
      module ValidPassword
        def valid_password?(*)
          super.tap { |is_valid| Guards.of(Middleware.env).verified << self if is_valid && Middleware.env }
        end
      end

      class << self
        def authenticated?(env, guard, user)
          return true if password?(env, user)
          # The other signs must not confirm a login, because a thief can link an OmniAuth account of his own.
          return false if guard.user?(user)

          strategy?(env, guard, user) || action?(env, user) || !env['omniauth.auth'].nil? || test_helper?(env)
        end

        def password?(env, user) = Guards.of(env).verified.include?(user)

        # By name, because loading an add-on's controller would fail without the add-on.
        def in_controller?(env, name) = controller(env).class.ancestors.any? { |one| one.name == name }

        private

        def controller(env) = env['action_controller.instance']

        def strategy?(env, guard, user)
          strategy = env['warden']&.winning_strategies&.[](guard.scope.name)
          strategy&.successful? && strategy.user.equal?(user) && !guard.resumed?
        end

        def action?(env, user)
          ACTIONS.any? { |name, action| in_controller?(env, name) && controller(env).action_name == action } &&
            controller(env).send(:resource).equal?(user)
        end

        # The `sign_in` of an integration test stands for a login with a password, and precedes the controller.
        def test_helper?(env) = Rails.env.test? && Warden.respond_to?(:on_next_request) && controller(env).nil?
      end
    end
  end
end
